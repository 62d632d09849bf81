/* What strings of the configuration may be. Each check returns 0, or INVALID with a sentence that follows
 * the key ("must be v1").
 */
#ifndef CONFIG_TEXT_CHECKS_H
#define CONFIG_TEXT_CHECKS_H

#include "base/err.h"
#include "base/str.h"

enum err_code text_checks_version(struct str text, struct err *e);

/* A tag, or the name of a query parameter: printable ASCII without spaces and commas. */
enum err_code text_checks_tag(struct str text, struct err *e);

/* The path of a file: no control characters, which double quotes make of Windows paths. That of a directory is not empty
 * either. */
enum err_code text_checks_path(struct str text, struct err *e);
enum err_code text_checks_dir(struct str text, struct err *e);

/* The path of a request as clients send it: without query, and as it is once it was normalised. */
enum err_code text_checks_health_path(struct str text, struct err *e);

/* A user's name, password or key: not empty, no control characters. */
enum err_code text_checks_credential(struct str text, struct err *e);

/* The name and the value of a header field (RFC 9110 section 5). */
enum err_code text_checks_header_name(struct str text, struct err *e);
enum err_code text_checks_header_value(struct str text, struct err *e);

/* The name of an environment variable: letters, digits and "_", no digit first. */
enum err_code text_checks_variable(struct str text, struct err *e);

/* The name of a field that may be added to responses: none that frames the message or the connection. */
enum err_code text_checks_response_field(struct str text, struct err *e);

/* The name of a node or a cluster: nothing, or letters, digits, "-", "_" and ".". */
enum err_code text_checks_node(struct str text, struct err *e);

/* Nothing, or a secret that nobody guesses. */
enum err_code text_checks_cluster_token(struct str text, struct err *e);

/* The name of a host, without a port. */
enum err_code text_checks_host_name(struct str text, struct err *e);
enum err_code text_checks_host(struct str text, struct err *e); /* or an IP address */

/* A pattern of hosts, as in domains, that compiles. */
enum err_code text_checks_host_pattern(struct str text, struct err *e);

/* An http or https URL without a query, or nothing. */
enum err_code text_checks_endpoint(struct str text, struct err *e);

/* An https URL. */
enum err_code text_checks_directory(struct str text, struct err *e);

/* The address of a mailbox, or nothing. */
enum err_code text_checks_email(struct str text, struct err *e);

#endif
