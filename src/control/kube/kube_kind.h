/* Kubernetes kinds: the table of what is watched and how it is translated
 * (control/kube/kube_kinds.def), and the options of the translation. */
#ifndef CONTROL_KUBE_KUBE_KIND_H
#define CONTROL_KUBE_KUBE_KIND_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define KUBE_GATEWAY_GROUP "gateway.networking.k8s.io"

struct kube_run;

enum kube_kind_id {
#define KUBE_KIND(symbol, definition) KUBE_##symbol,
#include "control/kube/kube_kinds.def"
#undef KUBE_KIND
    KUBE_KIND_COUNT,
};

/* Identifies an object or a derived node. ns is "" if it has no namespace. */
struct kube_key {
    enum kube_kind_id kind;
    const char *ns;
    const char *name;
};

#define KUBE_KEY(kind, ns, name) ((struct kube_key){(kind), (ns), (name)})

struct kube_options {
    const char *controller_name; /* of the GatewayClasses to serve */
    const char *own_namespace;   /* of the pods */
    /* The Services of Gateways: */
    const json_t *pod_selector;     /* the pods' labels, for Services in own_namespace */
    bool services_in_own_namespace; /* instead of the Gateway's */
    const char *service_type;       /* "LoadBalancer", "NodePort" or "ClusterIP" */
    bool keeps_client_addresses;    /* load balancers get externalTrafficPolicy: Local */
    bool has_http3;                 /* their HTTPS ports also get UDP */
    uint16_t first_port;            /* their target ports; within proxy.listener_ports */
    uint16_t last_port;
    bool allows_external_names;      /* Services of type ExternalName may be backends */
    const json_t *module_namespaces; /* names or "*"; NULL: own_namespace */
    bool shares_state;               /* the pods share sessions, counts and module storage */
    /* Ingresses: */
    const char *ingress_class;   /* NULL or "": they are not served */
    const char *ingress_service; /* in own_namespace; its address is theirs. May be NULL */
    uint16_t ingress_http_port;  /* its target ports */
    uint16_t ingress_https_port;
    const char *ingress_certificate; /* "NAMESPACE/NAME" of the default Secret; may be NULL or "" */
    const json_t *ingress_self_signed; /* {cert, key} in place of that Secret; may be NULL */
    bool rejects_takeovers;            /* all of them, also among ListenerSets */
    bool protects_wildcards; /* rejects new Ingress hosts below a wildcard; served ones stay */
    bool ignores_ssl_passthrough;
    const json_t *ingress_shared_hosts; /* see kubernetes_keys_shared_hosts(); may be NULL */
};

enum { KUBE_KIND_OLDER_MAX = 2, KUBE_KIND_VERSION_SIZE = 64 };

struct kube_kind {
    const char *name;     /* "HTTPRoute" */
    const char *group;    /* "" for the core group */
    const char *version;  /* "v1" */
    const char *resource; /* "httproutes"; NULL: a derived kind, which is not watched */
    /* The other versions that translate() understands, newest first; the rest are NULL. */
    const char *older[KUBE_KIND_OLDER_MAX];
    bool is_cluster_scoped;
    bool is_fetched;   /* only metadata is watched, and the objects in use are fetched */
    bool has_status;   /* translate() calls kube_run_status() */
    bool keeps_labels; /* otherwise they are not stored, like the next two */
    bool keeps_annotations;
    bool keeps_status; /* as an input of the translation */
    /* Removes more from an object before it is stored; may be NULL. object and its metadata are
     * copies. Deeper values are shared: replace them instead of changing them. */
    void (*trim)(json_t *object, const struct kube_options *options);
    /* Translates one node; may be NULL. object is NULL for a derived kind. */
    void (*translate)(struct kube_run *t, const json_t *object);
};

#define KUBE_KIND(symbol, definition) extern const struct kube_kind definition;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wredundant-decls"
/* NOLINTBEGIN(readability-redundant-declaration): mailboxes share a definition */
#include "control/kube/kube_kinds.def"
/* NOLINTEND(readability-redundant-declaration) */
#pragma GCC diagnostic pop
#undef KUBE_KIND

const struct kube_kind *kube_kind_of(enum kube_kind_id id);

/* Returns true for kind->version and kind->older. */
bool kube_kind_knows(const struct kube_kind *kind, const char *version);

/* Returns true if this controller serves the IngressClass. object may be NULL. */
bool kube_kind_owns_ingress_class(const struct kube_options *o, const char *name,
                                  const json_t *object);

/* Finds a watched kind by its group and name. */
bool kube_kind_find(const char *group, const char *name, enum kube_kind_id *ret)
    __attribute__((warn_unused_result));

#endif
