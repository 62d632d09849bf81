/* Body bindings: buffered bodies, and the response that modules generate. */
#ifndef SCRIPT_HOST_HOST_BODY_H
#define SCRIPT_HOST_HOST_BODY_H

#include <JavaScriptCore/JavaScript.h>

#include "script/script.h"

#define HOST_BODY_NO_MEMORY "too many bodies are buffered (limits.body_memory)"

/* Sends the response, or appends to its body; the first call sets the status. is_json sets the
 * content type; otherwise a missing one is sniffed from the body. Returns false if the body or
 * headers exceed their limits. */
bool host_body_respond(struct script_run *r, uint16_t status, bool is_json, struct str data)
    __attribute__((warn_unused_result));

/* Throws for the read of a body that is not buffered. If the modules have hidden that read from the
 * compiler, it also fails the call, so that a "catch" cannot pass the body on unchecked. */
JSValueRef host_body_throw_unbuffered(JSContextRef ctx, struct script_run *r, bool is_request,
                                      JSValueRef *exception);

/* Replaces a body with the contents of next, which it empties. An identical body keeps its
 * representation headers. */
void host_body_replace(struct script_body *b, struct http_headers *headers, struct buf *next);

#endif
