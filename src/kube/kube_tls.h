/* Certificates in Secrets and ConfigMaps. Each is parsed once for all its users. */
#ifndef KUBE_KUBE_TLS_H
#define KUBE_KUBE_TLS_H

#include "kube/kube_run.h"

/* PEM text, which ends with a line break; or else error, which names the object. */
struct kube_tls_pem {
    const char *cert;
    const char *key;
    const char *error;
};

/* Reads tls.crt and tls.key of a Secret. */
struct kube_tls_pem kube_tls_key_pair(struct kube_run *t, const char *ns, const char *name);

/* Reads ca.crt of a Secret or a ConfigMap. */
struct kube_tls_pem kube_tls_ca_bundle(struct kube_run *t, struct kube_key key);

#endif
