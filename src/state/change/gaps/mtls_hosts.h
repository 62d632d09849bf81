/* mTLS hosts: tells whether the domains of one namespace require a client certificate on some hosts. */
#ifndef STATE_CHANGE_GAPS_MTLS_HOSTS_H
#define STATE_CHANGE_GAPS_MTLS_HOSTS_H

#include "config/model/model.h"

struct host_pattern;

/* The members are borrowed. */
struct mtls_hosts_domain {
    const struct model_strings *patterns; /* NULL: they are in stored */
    struct str stored;                    /* JSON */
    bool is_required;
};

struct mtls_hosts_patterns {
    VEC_OF(struct host_pattern *);
};

/* Zero is the empty set. The members are private. */
struct mtls_hosts {
    VEC_OF(struct mtls_hosts_domain);
    size_t required_count;
    size_t compiled_count;
    struct mtls_hosts_patterns required;
    struct mtls_hosts_patterns open;
    uint64_t steps;
};

/* Leaves the empty set. */
void mtls_hosts_finish(struct mtls_hosts *m);

void mtls_hosts_add(struct mtls_hosts *m, struct mtls_hosts_domain d);

/* Returns true if that domain requires a certificate. */
bool mtls_hosts_add_stored(struct mtls_hosts *m, struct str text);

/* Returns true if a stored domain or listener requires one. */
bool mtls_hosts_is_required(const json_t *resource);

/* Returns true if any domain requires one. */
bool mtls_hosts_has_required(const struct mtls_hosts *m);

/* Returns true if all of a route's hosts surely require one. The empty list stands for any host. */
bool mtls_hosts_cover(struct mtls_hosts *m, const struct model_strings *hosts);

#endif
