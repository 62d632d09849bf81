#include "state/quota/quota_writer.h"

#include "core/codec/json/json.h"
#include "state/change/kv/system_entries.h"
#include "state/quota/quota_record.h"

enum { FIRST = QUOTA_RECORD_RESET + 1 };

struct search {
    struct str name;
    bool found;
};

static bool find_node(void *user, struct str name)
{
    struct search *s = user;
    s->found = str_eq(name, s->name);
    return !s->found;
}

/* A writer number, and the state of its entry. */
struct lease {
    uint64_t number;
    uint64_t revision; /* 0: it was never taken */
    bool is_own;
    bool is_free;
};

static struct lease read_lease(const struct quota_writer *w, struct store_read *read,
                               uint64_t number)
{
    char digits[STR_DIGITS_MAX];
    struct lease l = {.number = number};
    json_t *entry = system_entries_get(read, SYSTEM_ENTRIES_QUOTA_WRITER,
                                       str_from_u64(number, digits), &l.revision);
    struct search holder = {.name = json_text_member(entry, "node")};
    engine_each_node(w->s.engine, find_node, &holder);
    l.is_own = str_eq(holder.name, str_of(w->node));
    l.is_free = !holder.found;
    json_decref(entry);
    return l;
}

/* Returns the lease that this node holds, or else the first free one. */
static struct lease choose(const struct quota_writer *w, struct store_read *read)
{
    const uint64_t current = node_quotas_writer(w->s.table);
    struct lease l = current != 0 ? read_lease(w, read, current) : (struct lease){0};
    struct lease first_free = {0};
    for (uint64_t number = FIRST; !l.is_own; number++) {
        l = read_lease(w, read, number);
        if (l.is_free && first_free.number == 0)
            first_free = l;
        if (l.revision == 0)
            return first_free;
    }
    return l;
}

static void on_written(void *user, const struct engine_result *result)
{
    struct quota_writer *w = user;
    w->is_writing = false;
    if (result->outcome == ENGINE_COMMITTED || result->outcome == ENGINE_CONFLICT)
        quota_writer_check(w);
}

void quota_writer_check(struct quota_writer *w)
{
    char digits[STR_DIGITS_MAX];
    struct engine_status status = {0};
    struct store_read *read = NULL;
    engine_status_get(w->s.engine, &status);
    if (w->is_writing || !status.has_state || store_read_begin(w->s.store, &read, NULL) != ERR_OK)
        return;
    const struct lease l = choose(w, read);
    if (store_read_end(read, NULL) != ERR_OK)
        return;
    if (l.is_own)
        node_quotas_set_writer(w->s.table, l.number);
    if (l.is_own || !status.writable)
        return;
    json_t *value = json_pack("{s:s}", "node", w->node);
    const struct system_entries_write write = {.kind = SYSTEM_ENTRIES_QUOTA_WRITER,
                                               .name = str_from_u64(l.number, digits),
                                               .value = value,
                                               .guarded = true,
                                               .revision = l.revision};
    w->is_writing = true;
    system_entries_write(w->s.engine, w->s.store, &write, on_written, w);
    json_decref(value);
}
