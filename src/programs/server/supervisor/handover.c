#include "programs/server/supervisor/handover.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/shm.h"

enum { TEXT_MAX = 32 * 1024 * 1024 };

static json_t *write_process(const struct handover_process *p)
{
    return json_pack("{s:i, s:i, s:i, s:i, s:b}", "role", (int)p->identity.role, "index",
                     (int)p->identity.index, "slot", (int)p->identity.slot, "pid", (int)p->pid,
                     "drains", (int)p->drains);
}

static json_t *write_fds(const int *fds, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++)
        json_push(list, json_integer(fds[i]));
    return list;
}

enum err_code handover_write(const struct handover *h, int *fd, struct err *e)
{
    json_t *fds = write_fds(h->sockets.fds, ARRAY_LEN(h->sockets.fds));
    json_t *children = json_array();
    for (size_t i = 0; i < h->n; i++)
        json_push(children, write_process(&h->v[i]));
    json_t *json = json_pack("{s:i, s:s, s:i, s:o, s:s, s:b, s:i, s:o}", "format", HANDOVER_VERSION,
                             "from", h->from, "pid", (int)getpid(), "fds", fds, "storage",
                             h->storage.path, "temporary", (int)h->storage.temporary, "lock",
                             h->storage.lock_fd, "children", children);
    json_put_int(json, "store_format", (json_int_t)h->store_format);
    json_put(json, "udp", write_fds(h->sockets.udp.v, h->sockets.udp.n));
    struct buf text;
    buf_init(&text, TEXT_MAX);
    enum err_code rc = ERR_OK;
    if (json == NULL || !json_text_write(&text, json))
        rc = err_set(e, ERR_INTERNAL, "the handover data is too large");
    else
        rc = shm_put_text("dgate-handover", buf_str(&text), fd, e);
    buf_finish(&text);
    json_decref(json);
    return rc;
}

static int int_at(const json_t *json, const char *name)
{
    const json_t *value = json_object_get(json, name);
    return json_is_integer(value) ? (int)json_integer_value(value) : -1;
}

static void read_members(const json_t *json, struct handover *h)
{
    h->from = mem_strdup(json_get_string(json, "from"));
    h->store_format = (uint64_t)json_get_int(json, "store_format");
    const json_t *fds = json_object_get(json, "fds");
    sockets_init(&h->sockets);
    for (size_t i = STDERR_FILENO + 1; i < json_array_size(fds) && i < SOCKETS_MAX; i++)
        h->sockets.fds[i] = (int)json_integer_value(json_array_get(fds, i));
    const json_t *udp = json_object_get(json, "udp");
    json_each (item, udp)
        vec_push(&h->sockets.udp, (int)json_integer_value(item));
    h->storage = (struct storage_dir){
        .path = mem_strdup(json_get_string(json, "storage")),
        .lock_fd = int_at(json, "lock"),
        .temporary = json_get_bool(json, "temporary"),
    };
    const json_t *list = json_object_get(json, "children");
    json_each (p, list) {
        struct handover_process process = {
            .identity = {(enum launch_role)int_at(p, "role"), (uint32_t)int_at(p, "index"),
                         (uint32_t)int_at(p, "slot")},
            .pid = int_at(p, "pid"),
            .drains = json_get_bool(p, "drains"),
        };
        vec_push(h, process);
    }
}

enum err_code handover_read(int fd, struct handover *ret, struct err *e)
{
    size_t len = 0;
    char *text = shm_get_text(fd, &len, e);
    if (text == NULL)
        return ERR_IO;
    (void)close(fd);
    json_t *json = json_text_parse((struct str){text, len}, e);
    free(text);
    if (json == NULL)
        return ERR_INVALID;
    enum err_code rc = ERR_OK;
    int format = int_at(json, "format");
    if (format < HANDOVER_OLDEST || format > HANDOVER_VERSION) {
        rc = err_set(e, ERR_INVALID, "unsupported handover format %d", format);
    } else if (int_at(json, "pid") != getpid()) {
        rc = err_set(e, ERR_INVALID, "the handover data is for another process");
    } else if (json_get_string(json, "from") == NULL || json_get_string(json, "storage") == NULL) {
        rc = err_set(e, ERR_INVALID, "the handover data is incomplete");
    }
    if (rc == ERR_OK) {
        *ret = (struct handover){0};
        read_members(json, ret);
    }
    json_decref(json);
    return rc;
}

void handover_finish(struct handover *h)
{
    free(h->from);
    free(h->storage.path);
    vec_finish(h);
    *h = (struct handover){0};
}

static void keep_open(const int *fds, size_t n, bool keep)
{
    for (size_t i = 0; i < n; i++) {
        if (fds[i] >= 0)
            (void)fcntl(fds[i], F_SETFD, keep ? 0 : FD_CLOEXEC);
    }
}

void handover_keep_open(const struct handover *h, bool keep)
{
    enum { FIRST = STDERR_FILENO + 1 };
    keep_open(h->sockets.fds + FIRST, ARRAY_LEN(h->sockets.fds) - FIRST, keep);
    keep_open(h->sockets.udp.v, h->sockets.udp.n, keep);
}
