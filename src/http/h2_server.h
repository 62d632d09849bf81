/* HTTP/2 on a client's connection (RFC 9113): its turns and its times. */
#ifndef HTTP_H2_SERVER_H
#define HTTP_H2_SERVER_H

#include "base/str.h"

struct http_conn;

enum { H2_SERVER_PREFACE = 24 }; /* bytes */

/* Makes HTTP/2 what c speaks; nothing of the client's preface was taken off its wire. */
void h2_server_begin(struct http_conn *c);

/* Whether bytes begin with the preface of HTTP/2 (RFC 9113 section 3.4), as far as they go. */
bool h2_server_is_preface(struct str bytes);

#endif
