#include "programs/server/worker/shared_reader.h"

#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "process/server_keys.h"
#include "script/script.h"
#include "state/store/store.h"

struct shared_reader {
    struct loop *loop;
    struct store *store;
    bool has_keys;
    bool is_available;
    struct model_strings withheld; /* namespaces */
    uint64_t turn;                 /* in which the store's revision was read */
    uint64_t stored_revision;
    uint64_t revision; /* only rises, unlike that of a recovered cluster */
};

struct shared_reader *shared_reader_create(struct loop *loop, const struct launch *l)
{
    struct err e = {0};
    if (l->state_store == NULL)
        return NULL;
    struct shared_reader *s = mem_alloc(sizeof(*s));
    *s = (struct shared_reader){.loop = loop, .store = l->state_store};
    s->has_keys = server_keys_attach(l->config, s->store, &e) == ERR_OK;
    if (!s->has_keys)
        log_error("state", "%s", e.msg);
    return s;
}

void shared_reader_destroy(struct shared_reader *s)
{
    if (s == NULL)
        return;
    model_strings_finish(&s->withheld);
    store_close(s->store);
    free(s);
}

bool shared_reader_on_message(struct shared_reader *s, struct ipc_reader *in)
{
    const bool is_available = ipc_read_u64(in) != 0;
    model_strings_finish(&s->withheld);
    s->withheld = (struct model_strings){0};
    for (uint64_t left = ipc_read_u64(in); left > 0 && !in->bad; left--) {
        const struct str ns = ipc_read_bytes(in);
        if (!in->bad)
            vec_push(&s->withheld, mem_dup(ns.p, ns.len));
    }
    s->is_available = is_available && s->has_keys && !in->bad;
    s->revision++;
    return !in->bad;
}

bool shared_reader_is_available(const struct shared_reader *s, struct str ns)
{
    for (size_t i = 0; i < s->withheld.n; i++) {
        if (str_eq(ns, str_of(s->withheld.v[i])))
            return false;
    }
    return s->is_available;
}

/* read is NULL if the store is unreadable. */
static void note_revision(struct shared_reader *s, struct store_read *read)
{
    struct str value = {0};
    const bool found = read != NULL && store_get(read, STORE_META, STR("revision"), &value);
    if (!found || store_u64_of(value) != s->stored_revision)
        s->revision++;
    s->stored_revision = store_u64_of(value);
    s->turn = loop_turns(s->loop);
}

struct store_read *shared_reader_snapshot(struct shared_reader *s, struct err *e)
{
    struct store_read *read = NULL;
    if (!s->is_available)
        (void)err_set(e, ERR_UNAVAILABLE, SCRIPT_STATE_NOT_LOADED);
    else if (store_read_begin(s->store, &read, e) != ERR_OK)
        read = NULL;
    if (s->turn != loop_turns(s->loop))
        note_revision(s, read);
    return read;
}

uint64_t shared_reader_revision(struct shared_reader *s)
{
    struct err e;
    if (s->turn != loop_turns(s->loop))
        store_read_close(shared_reader_snapshot(s, &e));
    return s->revision;
}
