/* Static policy configuration: the compiled section. */
#ifndef PROXY_POLICIES_STATIC_STATIC_CONFIG_H
#define PROXY_POLICIES_STATIC_STATIC_CONFIG_H

#include "core/base/log_limit.h"
#include "core/codec/http/http_head.h"
#include "proxy/policies/static/static_file.h"

struct config;

/* An entry of accelRedirect. */
struct static_config_accel {
    struct str prefix;
    struct static_config *files; /* owned */
};

/* The page is the fallback of files. Its directory is their root, so that it may be a symlink out of
 * the route's root, as Capistrano's public/system is. */
struct static_config_maintenance {
    struct static_config *files; /* owned; NULL: no maintenance page */
    char *path;                  /* owned; absolute */
    uint64_t absent_until_ms;    /* the page counts as missing until then */
    struct str route;            /* without files: the name of the route that has the page, or "" */
};

/* The strings point into the section, unless noted. */
struct static_config {
    uint64_t id;         /* unique in this process; part of the cache keys */
    char *ns;            /* owned */
    struct str root;     /* p is NULL if there is only accelRedirect */
    struct str fallback; /* relative to the root; empty: none */
    uint16_t fallback_status;
    struct static_file_encodings encodings;
    json_t *types; /* may be NULL */
    json_t *index; /* owned; site.index points into it */
    struct str cache_control;
    struct str html_cache_control;
    uint64_t revalidate_ms;
    bool uses_sendfile;
    struct static_config_accel *accel; /* owned */
    size_t accel_count;
    struct static_config_maintenance maintenance;
    struct log_limit link_warnings;

    /* Set by static_config_bind(): */
    bool is_bound;
    size_t dir_index; /* in proxy.static_dirs, if site.dir is not NULL */
    struct static_file_site site;
};

struct static_config *static_config_create(const json_t *section, struct str ns);

/* Creates a configuration without index, extensions and fallback, for files that are requested by
 * their exact names. root must outlive it. */
struct static_config *static_config_create_exact(struct str root, struct str ns);

void static_config_destroy(struct static_config *c);

/* Finds the allowed directory of the root. Leaves site.dir NULL if there is none, and site.scope if
 * it did not exist. server may be NULL. It and private must outlive the use of the site. */
void static_config_bind(struct static_config *c, const struct config *server,
                        struct static_private *private);

/* Returns the precompressed encodings that the request accepts, by its preference and then by the
 * configured order. */
struct static_file_encodings static_config_negotiate(const struct static_config *c,
                                                     const struct http_headers *request);

/* Returns the length of the dot and the extension if name ends in one of c's extensions; else 0. */
size_t static_config_extension_length(const struct static_config *c, struct str name);

#endif
