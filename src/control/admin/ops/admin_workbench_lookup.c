#include "control/admin/ops/admin_workbench_lookup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/model/policies/policies.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/poller.h"
#include "state/change/stored_resource.h"

enum { KEY_SIZE = 4096, RESPONSE_MAX = 128 * 1024 + 1 };

struct admin_workbench_lookup {
    struct store *store;
    struct poller *poller;
    int fd;
    char *ns;
    json_t *collections; /* these two are sets of the names that may be read */
    json_t *secrets;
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
    ref.ns = str_of(l->ns); /* a run knows only "default" */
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

static bool respond(struct admin_workbench_lookup *l, struct str key)
{
    struct buf out;
    buf_init(&out, RESPONSE_MAX);
    bool ok = buf_add(&out, STR(" "));
    if (ok) {
        const enum err_code code = look_up(l, key, &out);
        out.base[0] = (char)code;
        ok = send(l->fd, out.base, code == ERR_OK ? out.len : 1, MSG_NOSIGNAL) > 0;
    }
    buf_finish(&out);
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
                                                             int *peer, struct err *e)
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
                                         .secrets = json_object()};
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
    free(l->ns);
    free(l);
}
