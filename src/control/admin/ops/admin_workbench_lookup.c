#include "control/admin/ops/admin_workbench_lookup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/model/policies/policies.h"
#include "config/model/roles.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/poller.h"
#include "state/change/stored_documents.h"
#include "state/change/stored_resource.h"

enum { KEY_SIZE = 4096, PART_SIZE = 64 * 1024, RESULT_MAX = 16 * 1024 * 1024 };

struct admin_workbench_lookup {
    struct store *store;
    struct poller *poller;
    int fd;
    char *ns;
    json_t *collections; /* these two are sets of the names that may be read */
    json_t *secrets;
    const json_t *roles;
    struct buf result;
    size_t sent; /* of result */
};

static void allow(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct admin_workbench_lookup *l = user;
    (void)path;
    if (kind == MODEL_COLLECTION || kind == MODEL_SECRET)
        json_put(kind == MODEL_SECRET ? l->secrets : l->collections, name, json_true());
}

static bool has(const json_t *set, struct str name)
{
    return name.len > 0 && json_object_getn(set, name.p, name.len) != NULL;
}

static bool is_allowed(const struct admin_workbench_lookup *l, const struct model_ref *ref)
{
    return ref->kind == MODEL_DOCUMENT ? has(l->collections, ref->collection)
                                       : ref->kind == MODEL_SECRET && has(l->secrets, ref->name);
}

/* A JWT credential may name its HMAC key. */
static void allow_secret_of(struct admin_workbench_lookup *l, struct str document)
{
    json_auto_t *parsed = json_text_parse(document, NULL);
    const char *name = json_get_string(json_object_get(parsed, "data"), "secret");
    if (name != NULL)
        allow(l, MODEL_SECRET, name, "");
}

static enum err_code look_up(struct admin_workbench_lookup *l, struct str key, struct buf *out)
{
    struct model_ref ref = {0};
    struct store_read *read = NULL;
    struct str value = {0};
    struct err e = {0};
    if (!model_key_parse(key, &ref) || !is_allowed(l, &ref))
        return ERR_NOT_FOUND;
    ref.ns = str_of(l->ns); /* whatever the run asks for */
    if (store_read_begin(l->store, &read, &e) != ERR_OK)
        return ERR_UNAVAILABLE;
    store_read_set_verifying(read);
    const bool found =
        stored_resource_get(read, &ref, &value) && buf_add(out, store_value_json(value));
    if (found && ref.kind == MODEL_DOCUMENT)
        allow_secret_of(l, store_value_json(value));
    if (store_read_end(read, NULL) != ERR_OK)
        return ERR_UNAVAILABLE;
    return found ? ERR_OK : ERR_NOT_FOUND;
}

static json_t *read_documents(const struct admin_workbench_lookup *l, struct store_read *read,
                              const json_t *query, struct err *e)
{
    json_auto_t *collection =
        stored_documents_collection(read, str_of(l->ns), json_text_member(query, "namespace"),
                                    json_text_member(query, "collection"), e);
    const struct model_ref ref = {.kind = MODEL_COLLECTION,
                                  .ns = json_text_member(collection, "namespace"),
                                  .name = json_text_member(collection, "name")};
    if (collection == NULL ||
        (l->roles != NULL && roles_check(l->roles, &ref, ROLES_READ, e) != ERR_OK))
        return NULL;
    if (json_object_get(query, "id") == NULL && json_object_get(query, "limit") == NULL)
        return json_incref(collection);
    if (str_eq(json_text_member(collection, "visibility"), STR("private"))) {
        (void)err_set(e, ERR_FORBIDDEN,
                      "collection %.*s/%.*s is private: stored modules read its documents, but "
                      "test requests do not",
                      STR_ARG(ref.ns), STR_ARG(ref.name));
        return NULL;
    }
    if (json_object_get(query, "id") != NULL)
        return stored_documents_get(read, collection, json_text_member(query, "id"));
    const struct stored_documents_page page = {
        .offset = (uint64_t)json_integer_value(json_object_get(query, "offset")),
        .limit = (uint64_t)json_integer_value(json_object_get(query, "limit")),
        .bytes_max = RESULT_MAX};
    return stored_documents_list(read, collection, page);
}

static enum err_code look_up_documents(struct admin_workbench_lookup *l, struct str text)
{
    struct store_read *read = NULL;
    struct err e = {0};
    json_auto_t *query = json_text_parse(text, NULL);
    json_auto_t *found = NULL;
    if (store_read_begin(l->store, &read, &e) == ERR_OK) {
        store_read_set_verifying(read);
        found = read_documents(l, read, query, &e);
        if (store_read_end(read, NULL) != ERR_OK)
            (void)err_set(&e, ERR_UNAVAILABLE, "the store cannot be read");
    }
    if (e.code == ERR_OK && found != NULL && json_text_write(&l->result, found))
        return ERR_OK;
    if (e.code == ERR_OK)
        (void)err_set(&e, ERR_TOO_LARGE,
                      "a test request reads at most 16 MiB of documents at once");
    buf_clear(&l->result);
    return buf_add(&l->result, str_of(e.msg)) ? e.code : ERR_UNAVAILABLE;
}

static bool respond(struct admin_workbench_lookup *l, struct str request)
{
    enum err_code code = ERR_OK;
    if (request.p[0] != 'm') {
        buf_clear(&l->result);
        l->sent = 0;
        code = request.p[0] == 'd' ? look_up_documents(l, str_skip(request, 1))
                                   : look_up(l, str_skip(request, 1), &l->result);
    }
    const struct str rest = str_skip(buf_str(&l->result), l->sent);
    const size_t size = rest.len < PART_SIZE ? rest.len : PART_SIZE;
    char *packet = mem_alloc(size + 1);
    packet[0] = (char)code;
    if (size > 0)
        memcpy(packet + 1, rest.p, size);
    l->sent += size;
    const bool ok = send(l->fd, packet, size + 1, MSG_NOSIGNAL) > 0;
    free(packet);
    return ok;
}

static void on_readable(void *user, int events)
{
    struct admin_workbench_lookup *l = user;
    char key[KEY_SIZE];
    (void)events;
    const ssize_t n = recv(l->fd, key, sizeof(key), 0);
    if (n > 0 ? respond(l, (struct str){key, (size_t)n}) : n < 0 && errno == EAGAIN)
        return;
    poller_watch(l->poller, 0);
    (void)shutdown(l->fd, SHUT_RDWR);
}

struct admin_workbench_lookup *admin_workbench_lookup_create(struct loop *loop, struct store *store,
                                                             struct str ns, const json_t *policies,
                                                             const json_t *roles, int *peer,
                                                             struct err *e)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        (void)err_set(e, ERR_IO, "socketpair: %s", strerror(errno));
        return NULL;
    }
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    struct admin_workbench_lookup *l = mem_alloc(sizeof(*l));
    *l = (struct admin_workbench_lookup){.store = store,
                                         .poller = poller_create(loop, ends[0], on_readable, l),
                                         .fd = ends[0],
                                         .ns = mem_dup(ns.p, ns.len),
                                         .collections = json_object(),
                                         .secrets = json_object(),
                                         .roles = roles};
    buf_init(&l->result, RESULT_MAX);
    policies_each_reference(policies, allow, l);
    poller_watch(l->poller, POLLER_READ);
    *peer = ends[1];
    return l;
}

void admin_workbench_lookup_destroy(struct admin_workbench_lookup *l)
{
    if (l == NULL)
        return;
    poller_destroy(l->poller);
    (void)close(l->fd);
    json_decref(l->collections);
    json_decref(l->secrets);
    buf_finish(&l->result);
    free(l->ns);
    free(l);
}
