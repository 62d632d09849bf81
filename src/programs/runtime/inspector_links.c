/* The bodies of the engine's frames are GVariants: "(t)" or "(ts)" with a target's ID, and the list of
 * targets. */
#include "programs/runtime/inspector_links.h"

#include <errno.h>
#include <glib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/codec/inspector/inspector_frame.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "programs/runtime/inspector_message.h"

enum { ADDRESS_SIZE = 108, READ_BYTES = 256 * 1024 };

struct link {
    struct ilist_node node;
    struct inspector_links *all;
    struct poller *poller;
    struct buf input;
    struct buf output;
    int fd;
    uint32_t process;
    bool has_notices;
    bool has_engine;
};

struct inspector_links {
    struct loop *loop;
    const struct tool_script *script;
    struct ilist links;
    struct poller *poller;
    int listener;
    char address[ADDRESS_SIZE];
    size_t address_len;
};

static void deliver(const struct link *l, const char *name, uint64_t target, struct str text)
{
    inspector_message_deliver(l->all->script, &(struct inspector_message){str_of(name), l->process,
                                                                          (uint32_t)target, text});
}

static void deliver_targets(const struct link *l, struct str body)
{
    char *aligned = mem_dup(body.p, body.len);
    GVariant *v = g_variant_new_from_data(G_VARIANT_TYPE("(a(tsssb)b)"), aligned, body.len, FALSE,
                                          free, aligned);
    GVariant *list = g_variant_get_child_value(v, 0);
    for (size_t i = 0; i < g_variant_n_children(list); i++) {
        guint64 target = 0;
        g_variant_get_child(list, i, "(tsssb)", &target, NULL, NULL, NULL, NULL);
        deliver(l, "Target", target, STR(""));
    }
    g_variant_unref(list);
    g_variant_unref(v);
}

static void handle_frame(struct link *l, const struct inspector_frame *f)
{
    uint64_t target = 0;
    if (str_eq(f->name, STR(INSPECTOR_FRAME_NOTICE))) {
        l->has_notices = true;
        deliver(l, INSPECTOR_FRAME_NOTICE, 0, f->body);
    } else if (str_eq(f->name, STR("SetTargetList"))) {
        l->has_engine = true;
        deliver_targets(l, f->body);
    } else if (str_eq(f->name, STR("SendMessageToFrontend")) && f->body.len > sizeof(target)) {
        memcpy(&target, f->body.p, sizeof(target));
        deliver(l, "Engine", target, str_slice(f->body, sizeof(target), f->body.len - 1));
    }
}

static void destroy_link(struct link *l)
{
    ilist_remove(&l->node);
    poller_destroy(l->poller);
    (void)close(l->fd);
    buf_finish(&l->input);
    buf_finish(&l->output);
    free(l);
}

/* Returns false at the end. */
static bool read_frames(struct link *l)
{
    struct inspector_frame f;
    char *space = buf_reserve(&l->input, READ_BYTES);
    const ssize_t n = space != NULL ? recv(l->fd, space, READ_BYTES, MSG_DONTWAIT) : 0;
    if (n <= 0)
        return n < 0 && errno == EAGAIN;
    buf_added(&l->input, (size_t)n);
    for (size_t len = 0; (len = inspector_frame_parse(buf_str(&l->input), &f)) > 0;) {
        handle_frame(l, &f);
        buf_consume(&l->input, len);
    }
    return true;
}

static void flush(struct link *l)
{
    const ssize_t n =
        send(l->fd, buf_str(&l->output).p, l->output.len, MSG_DONTWAIT | MSG_NOSIGNAL);
    buf_consume(&l->output, n > 0 ? (size_t)n : 0);
    poller_watch(l->poller, POLLER_READ | (l->output.len > 0 ? POLLER_WRITE : 0));
}

static void on_ready(void *user, int events)
{
    struct link *l = user;
    if ((events & POLLER_WRITE) != 0)
        flush(l);
    if (read_frames(l))
        return;
    if (l->fd == STDIN_FILENO)
        loop_stop(l->all->loop);
    if (l->has_engine)
        deliver(l, "Exit", 0, STR(""));
    destroy_link(l);
}

static void add_link(struct inspector_links *all, int fd)
{
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    struct link *l = mem_alloc(sizeof(*l));
    (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    *l = (struct link){.all = all, .fd = fd, .process = (uint32_t)peer.pid};
    buf_init(&l->input, INSPECTOR_FRAME_MAX);
    buf_init(&l->output, INSPECTOR_FRAME_MAX);
    ilist_push(&all->links, &l->node);
    l->poller = poller_create(all->loop, fd, on_ready, l);
    poller_watch(l->poller, POLLER_READ);
}

static void on_connection(void *user, int events)
{
    struct inspector_links *all = user;
    const int fd = ipc_accept(all->listener);
    (void)events;
    if (fd >= 0)
        add_link(all, fd);
}

void inspector_links_send(struct inspector_links *all, const struct inspector_message *m)
{
    const bool is_notice = str_eq(m->name, STR(INSPECTOR_FRAME_NOTICE));
    const uint64_t target = m->target;
    struct buf body;
    buf_init(&body, INSPECTOR_FRAME_MAX);
    const bool ok = buf_add(&body, (struct str){(const char *)&target, sizeof(target)}) &&
                    (m->text.len == 0 || (buf_add(&body, m->text) && buf_add(&body, STR("\0"))));
    const struct inspector_frame frame = {m->name, buf_str(&body)};
    ilist_for_each (n, &all->links) {
        struct link *l = container_of(n, struct link, node);
        if (ok && l->process == m->process && (is_notice ? l->has_notices : l->has_engine) &&
            inspector_frame_write(&l->output, &frame))
            flush(l);
    }
    buf_finish(&body);
}

struct inspector_links *inspector_links_create(struct loop *loop, const struct tool_script *script,
                                               struct err *e)
{
    struct inspector_links *all = mem_alloc(sizeof(*all));
    *all = (struct inspector_links){.loop = loop, .script = script};
    all->listener = ipc_listen(all->address, sizeof(all->address), &all->address_len, e);
    if (all->listener < 0) {
        free(all);
        return NULL;
    }
    ilist_init(&all->links);
    all->poller = poller_create(loop, all->listener, on_connection, all);
    poller_watch(all->poller, POLLER_READ);
    add_link(all, STDIN_FILENO);
    return all;
}

void inspector_links_destroy(struct inspector_links *all)
{
    if (all == NULL)
        return;
    ilist_for_each_safe (n, next, &all->links)
        destroy_link(container_of(n, struct link, node));
    poller_destroy(all->poller);
    (void)close(all->listener);
    free(all);
}

struct str inspector_links_address(const struct inspector_links *all)
{
    return (struct str){all->address + 1, all->address_len - 1};
}
