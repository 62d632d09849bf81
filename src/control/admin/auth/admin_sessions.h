/* Browser sessions: a caller exchanges a credential for a cookie and a key, which together replace
 * it for some hours.
 *
 * The page's scripts cannot read the cookie. Other servers on the same host, which also receive the
 * cookie, do not get the key. Neither works alone. Sessions do not store roles: every request looks
 * them up. */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_SESSIONS_H
#define CONTROL_ADMIN_AUTH_ADMIN_SESSIONS_H

#include "control/admin/admin_request.h"
#include "core/base/str.h"

struct admin_request;
struct admin_sessions;
struct http_head;

enum admin_sessions_kind {
    ADMIN_SESSIONS_CONFIG, /* an account from the configuration */
    ADMIN_SESSIONS_USER,
    ADMIN_SESSIONS_TOKEN,
};

/* The account of a session; borrowed until a session is opened or closed. */
struct admin_sessions_info {
    enum admin_sessions_kind kind;
    struct str author;
    /* The user's password hash or the token's digest. The session ends when it changes. */
    struct str fingerprint;
    int64_t expires_ms; /* on the wall clock */
};

struct admin_sessions *admin_sessions_create(void);
void admin_sessions_destroy(struct admin_sessions *s);

/* The header in which the console sends its session key. It also marks requests from a page that
 * has its own login form. */
#define ADMIN_SESSIONS_HEADER ADMIN_REQUEST_SESSION_HEADER

/* Finds the request's session. Returns false if it has none. */
bool admin_sessions_find(struct admin_sessions *s, const struct http_head *head,
                         struct admin_sessions_info *ret) __attribute__((warn_unused_result));

/* The cookie's value and the key: 256 bits each, in hexadecimal. */
enum { ADMIN_SESSIONS_SECRET_DIGITS = 64 };
struct admin_sessions_secrets {
    char cookie[ADMIN_SESSIONS_SECRET_DIGITS + 1];
    char key[ADMIN_SESSIONS_SECRET_DIGITS + 1];
};
void admin_sessions_generate(struct admin_sessions_secrets *ret);

/* Finds the two secrets in a request. Returns false if one is missing or has another length. */
bool admin_sessions_read_secrets(const struct http_head *head, struct str *cookie, struct str *key)
    __attribute__((warn_unused_result));

/* Respond 201 with the secrets of a new session, and 200 with a cookie that has expired. */
void admin_sessions_reply_opened(struct admin_request *rq, const struct admin_sessions_secrets *s,
                                 struct str author, int64_t expires_ms);
void admin_sessions_reply_closed(struct admin_request *rq);

/* POST and DELETE /api/v1/session: create a session for the request's credential, and end the
 * request's session. */
void admin_sessions_post(struct admin_request *rq);
void admin_sessions_delete(struct admin_request *rq);

#endif
