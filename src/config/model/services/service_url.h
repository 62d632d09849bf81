/* Service URLs without an HTTP scheme: tcp://HOST:PORT, tls://HOST:PORT and unix:PATH[:BASE]. */
#ifndef CONFIG_MODEL_SERVICES_SERVICE_URL_H
#define CONFIG_MODEL_SERVICES_SERVICE_URL_H

#include "core/base/err.h"
#include "core/base/str.h"

/* The parts point into the URL. */
struct service_url_socket {
    struct str path;
    struct str base; /* prepended to request paths; may be empty */
};

/* Splits a unix: URL without validating it. Returns false for other schemes. */
bool service_url_split_socket(struct str text, struct service_url_socket *ret);

/* Returns true for the schemes tcp and tls. */
bool service_url_is_tcp(struct str text);

/* Validates any URL of a service. */
enum err_code service_url_check(struct str text, struct err *e);

/* Writes a key that the URLs of one server share, such as "localhost:3000". Returns the URL's path,
 * which is empty for "/". */
enum { SERVICE_URL_ENDPOINT_SIZE = 272 };
struct str service_url_endpoint(struct str text, char key[SERVICE_URL_ENDPOINT_SIZE]);

#endif
