/* A session is the system entry {"author", "groups", "createdAt", "expiresAt"}, with times in ms. */
#include "control/admin/auth/admin_sso_sessions.h"

#include <openssl/crypto.h>
#include <stdlib.h>

#include "config/model/roles.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_sessions.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "state/change/kv/kv_store.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"

enum {
    SESSIONS_MAX = 1000, /* beyond it, the user with the most loses the oldest */
    ID_TEXT_MAX = 8192,
};

bool admin_sso_sessions_is_author(struct str author)
{
    return str_starts(author, STR(ADMIN_SSO_SESSIONS_PREFIX));
}

/* The ID covers the settings that give the groups their meaning, so changing one ends all
 * sessions. None of the parts contains a newline. */
static void make_id(const struct admin_sso_options *o, struct str cookie, struct str key,
                    char ret[CREDENTIAL_ID_SIZE])
{
    struct buf text;
    buf_init(&text, ID_TEXT_MAX);
    const bool fits = buf_addf(&text, "%s\n%s\n%s\n%s\n%.*s%.*s", o->issuer, o->client_id,
                               o->client_secret, o->groups_claim, STR_ARG(cookie), STR_ARG(key));
    assert(fits);
    (void)credential_id(buf_str(&text), ret);
    OPENSSL_cleanse(text.base, text.cap);
    buf_finish(&text);
}

/* --- finding --- */

/* Returns a new object, which is empty if no group has roles. */
static json_t *roles_of(const struct admin_sso_options *o, const json_t *groups)
{
    json_t *roles = json_object();
    json_each (item, groups) {
        const struct str group = json_text_str(item);
        const json_t *granted = json_object_getn(o->roles, group.p, group.len);
        if (granted == NULL)
            continue;
        json_t *merged = roles_merge(roles, granted);
        json_decref(roles);
        roles = merged;
    }
    return roles;
}

/* Sets *ret to the request's session, or to NULL. Returns false if the store cannot be read. */
static bool read_session(const struct admin_request *rq, char id[CREDENTIAL_ID_SIZE], json_t **ret)
{
    const struct admin_options *o = &rq->admin->options;
    struct store_read *read = NULL;
    struct str cookie = {0};
    struct str key = {0};
    *ret = NULL;
    if (o->sso.roles == NULL || !admin_sessions_read_secrets(rq->x->request, &cookie, &key) ||
        !admin_options_has_state(o))
        return true;
    if (store_read_begin(admin_options_state(o), &read, NULL) != ERR_OK)
        return false;
    make_id(&o->sso, cookie, key, id);
    *ret = system_entries_get(read, SYSTEM_ENTRIES_CONSOLE_SESSION, str_of(id), NULL);
    return store_read_end(read, NULL) == ERR_OK;
}

bool admin_sso_sessions_is_unreadable(const struct admin_request *rq)
{
    char id[CREDENTIAL_ID_SIZE];
    json_t *session = NULL;
    const bool is_read = read_session(rq, id, &session);
    json_decref(session);
    return !is_read;
}

bool admin_sso_sessions_find(const struct admin_request *rq, struct admin_sso_sessions_info *ret)
{
    const struct admin_options *o = &rq->admin->options;
    json_t *session = NULL;
    if (!read_session(rq, ret->id, &session) || session == NULL)
        return false;
    const int64_t granted_ms = json_get_int(session, "expiresAt");
    const int64_t allowed_ms = json_get_int(session, "createdAt") + o->sso.session_ms;
    ret->expires_ms = granted_ms < allowed_ms ? granted_ms : allowed_ms;
    ret->author = json_incref(json_object_get(session, "author"));
    ret->roles = roles_of(&o->sso, json_object_get(session, "groups"));
    json_decref(session);
    if (ret->expires_ms > now_wall_ms() && json_object_size(ret->roles) > 0)
        return true;
    admin_sso_sessions_info_finish(ret);
    return false;
}

void admin_sso_sessions_info_finish(struct admin_sso_sessions_info *info)
{
    json_decref(info->author);
    json_decref(info->roles);
}

/* --- eviction --- */

struct stored {
    struct fair_pool_item item;
    struct str key; /* both point into the snapshot */
    struct str value;
};

struct stored_list {
    VEC_OF(struct stored);
};

static bool collect(void *user, struct str key, struct str value)
{
    struct stored_list *list = user;
    vec_push(list, ((struct stored){.key = key, .value = value}));
    return true;
}

static int by_revision(const void *a, const void *b)
{
    const uint64_t x = store_value_revision(((const struct stored *)a)->value);
    const uint64_t y = store_value_revision(((const struct stored *)b)->value);
    return (x > y) - (x < y);
}

static void evict(const struct admin_options *o, struct stored_list *list, size_t prefix_len,
                  struct str author)
{
    struct fair_pool by_user;
    fair_pool_init(&by_user, SIZE_MAX);
    qsort(list->v, list->n, sizeof(list->v[0]), by_revision);
    for (size_t i = 0; i < list->n; i++) {
        json_t *session = json_text_parse(kv_value_json(list->v[i].value), NULL);
        fair_pool_add(&by_user, &list->v[i].item, json_text_member(session, "author"), 1);
        json_decref(session);
    }
    while (by_user.used >= SESSIONS_MAX) {
        struct stored *victim =
            container_of(fair_pool_oldest_of_largest(&by_user, author), struct stored, item);
        const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_CONSOLE_SESSION,
                                               .name = str_skip(victim->key, prefix_len)};
        system_entries_write(o->engine, admin_options_state(o), &w, NULL, NULL);
        fair_pool_remove(&victim->item);
    }
    fair_pool_finish(&by_user);
}

/* Concurrent logins may exceed the limit. The next one restores it. */
static void make_space(const struct admin_options *o, struct str author)
{
    struct store_read *read = NULL;
    struct stored_list list = {0};
    struct buf prefix;
    if (store_read_begin(admin_options_state(o), &read, NULL) != ERR_OK)
        return;
    buf_init(&prefix, STORE_KEY_MAX);
    if (system_entries_key(&prefix, SYSTEM_ENTRIES_CONSOLE_SESSION, STR("")))
        store_each(read, STORE_ENTRIES, buf_str(&prefix), STR(""), collect, &list);
    if (list.n >= SESSIONS_MAX)
        evict(o, &list, prefix.len, author);
    vec_finish(&list);
    buf_finish(&prefix);
    store_read_close(read);
}

/* --- opening and closing --- */

struct pending {
    struct admin_request *rq;
    json_t *session; /* NULL: it is being deleted */
    struct admin_sessions_secrets secrets;
};

static void pending_free(struct pending *p)
{
    json_decref(p->session);
    OPENSSL_cleanse(p, sizeof(*p));
    free(p);
}

/* A node that is behind gets the change when it catches up. */
static void on_everywhere(void *user, const json_t *behind)
{
    struct pending *p = user;
    (void)behind;
    const bool has_client = admin_request_end_change(p->rq);
    if (has_client && p->session == NULL) {
        admin_sessions_reply_closed(p->rq);
    } else if (has_client) {
        admin_sessions_reply_opened(p->rq, &p->secrets, json_text_member(p->session, "author"),
                                    json_get_int(p->session, "expiresAt"));
    }
    pending_free(p);
}

static void on_written(void *user, const struct engine_result *result)
{
    struct pending *p = user;
    struct admin_request *rq = p->rq;
    const bool is_gone = p->session == NULL && result->error.code == ERR_NOT_FOUND;
    if (result->outcome != ENGINE_COMMITTED && !is_gone) {
        struct err e = result->error;
        err_context(&e, "cannot %s the session", p->session != NULL ? "store" : "delete");
        if (e.code == ERR_OK)
            e.code = ERR_UNKNOWN_OUTCOME;
        if (admin_request_end_change(rq))
            admin_response_err(rq, &e);
        pending_free(p);
    } else if (rq->x != NULL && rq->admin->options.when_everywhere != NULL) {
        rq->admin->options.when_everywhere(rq->admin->options.user, on_everywhere, p);
    } else {
        on_everywhere(p, NULL);
    }
}

static void submit(struct pending *p, const char *id)
{
    const struct admin_options *o = &p->rq->admin->options;
    const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_CONSOLE_SESSION,
                                           .name = str_of(id),
                                           .value = p->session,
                                           .ttl_ms = (uint64_t)o->sso.session_ms};
    admin_request_begin_change(p->rq);
    system_entries_write(o->engine, admin_options_state(o), &w, on_written, p);
}

void admin_sso_sessions_open(struct admin_request *rq, struct str author, json_t *groups)
{
    const struct admin_options *o = &rq->admin->options;
    const json_int_t now = now_wall_ms();
    char id[CREDENTIAL_ID_SIZE];
    struct pending *p = mem_alloc(sizeof(*p));
    p->rq = rq;
    p->session = json_pack("{s:o, s:O, s:I, s:I}", "author", json_text_string(author), "groups",
                           groups, "createdAt", now, "expiresAt", now + o->sso.session_ms);
    admin_sessions_generate(&p->secrets);
    make_id(&o->sso, str_of(p->secrets.cookie), str_of(p->secrets.key), id);
    make_space(o, author);
    kv_store_schedule_expiry(o->sso.entries, (uint64_t)o->sso.session_ms);
    submit(p, id);
}

void admin_sso_sessions_close(struct admin_request *rq)
{
    struct pending *p = mem_alloc(sizeof(*p));
    p->rq = rq;
    submit(p, rq->fingerprint);
}
