/* Module body helpers: shared handling of the bodies that modules read and write. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_BODIES_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_BODIES_H

#include "proxy/request/modules/base/module_state.h"

/* Returns the Content-Encoding, or empty. */
struct str module_bodies_coding(const struct http_headers *headers);

/* Returns true if a response with this status to this request has no body. */
bool module_bodies_is_bodiless(const struct proxy_request *r, uint16_t status);

/* Returns the Content-Length for a module's body. A module may omit the body of a HEAD or 304
 * response; the length is then unknown (RFC 9110 section 8.6). */
int64_t module_bodies_length(struct str body, bool no_body);

/* Takes ownership of a body that is about to be sent, and returns its bytes. A module that is still
 * running may write the body again, but into a new buffer. */
struct str module_bodies_retain(struct proxy_modules *m, enum script_side side,
                                struct script_body *b);

/* Moves a buffer: frees to, and leaves from empty. */
void module_bodies_move(struct buf *to, struct buf *from);

#endif
