/* A record is {"fields": see change_merge_fields(), "leftovers": likewise, "owned": true, "id": text,
 * "initial": true, "hash": text, "dataFile": true}; only the first member is always present. */
#include "state/change/apply/change_writer.h"

#include <stdio.h>
#include <string.h>

#include "config/model/operations/aliases.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_merge.h"
#include "state/change/change_secrets.h"
#include "state/change/kv/kv_value.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/domains/change_exposure.h"
#include "state/commit/writer_records.h"

enum { NAMES_MAX = 4096, REASON_SIZE = MODEL_LABEL_SIZE + 128 };

#define DEFAULT_NAMESPACE STR("namespace\0\0default")

void change_writer_finish(struct change_writer *w)
{
    for (size_t i = 0; i < w->ops.n; i++) {
        str_free(w->ops.v[i].key);
        str_free(w->ops.v[i].value);
    }
    vec_finish(&w->ops);
    model_problems_finish(&w->notes);
    model_problems_finish(&w->leftovers);
    json_decref(w->listed);
    json_decref(w->deleted);
    json_decref(w->adopted);
    w->listed = w->deleted = w->adopted = NULL;
}

/* --- records --- */

static bool record_key(struct buf *out, const struct change_writer *w, struct str key)
{
    buf_init(out, STORE_KEY_MAX);
    return !str_starts(key, STR("document\0")) && writer_records_prefix(out, key) &&
           buf_add(out, w->slot);
}

static void each_record(struct store_read *read, struct str key, store_each_fn fn, void *user)
{
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    if (writer_records_prefix(&prefix, key))
        store_each(read, STORE_META, buf_str(&prefix), STR(""), fn, user);
    buf_finish(&prefix);
}

/* Returns NULL if the value belongs to another writer. */
static json_t *parse_record(const struct change_writer *w, struct str value)
{
    json_t *record = json_text_parse(value, NULL);
    if (str_eq(json_text_member(record, "id"), w->id))
        return record;
    json_decref(record);
    return NULL;
}

static json_t *read_own_record(const struct change_writer *w, struct str key)
{
    struct buf name;
    struct str value = {0};
    const bool found =
        record_key(&name, w, key) && store_get(w->read, STORE_META, buf_str(&name), &value);
    buf_finish(&name);
    return found ? parse_record(w, value) : NULL;
}

static void add_op(struct change_writer *w, struct str name, struct str value)
{
    const struct engine_op op = {.type = ENGINE_PUT,
                                 .table = STORE_META,
                                 .key = {mem_dup(name.p, name.len), name.len},
                                 .value = {mem_dup(value.p, value.len), value.len}};
    vec_push(&w->ops, op);
}

static void write_record(struct change_writer *w, struct str key, const json_t *record)
{
    struct buf name;
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    if (record_key(&name, w, key) && json_text_write(&text, record))
        add_op(w, buf_str(&name), buf_str(&text));
    buf_finish(&name);
    buf_finish(&text);
}

/* Never deletes a record: an older node keeps those of deleted resources, so the deletion would
 * succeed there and fail on the others. */
static void clear_record(struct change_writer *w, struct str key)
{
    json_t *record = json_pack("{s:{}}", "fields");
    write_record(w, key, record);
    json_decref(record);
}

struct model_resource *change_writer_stored(const struct change_writer *w, enum model_kind kind,
                                            struct str key)
{
    struct str value = {0};
    struct err e = {0};
    return store_get(w->read, stored_resource_table(kind), key, &value)
               ? model_decode_stored(kind, store_value_json(value), &e)
               : NULL;
}

/* --- the records of other nodes --- */

static bool is_inherited(const struct change_writer *w, struct str slot, bool *has_departed)
{
    const struct str prefix = STR(WRITER_RECORDS_NODE);
    if (w->nodes == NULL || !str_starts(slot, prefix) || str_eq(slot, w->slot))
        return false;
    const json_t *node = json_object_getn(w->nodes, slot.p + prefix.len, slot.len - prefix.len);
    if (has_departed != NULL)
        *has_departed = node == NULL;
    return !json_is_false(node);
}

struct inheritance {
    const struct change_writer *writer;
    json_t *record;
    json_t *present;     /* the fields of the stored resource, once needed */
    struct str previous; /* the last value seen: most nodes have the same */
};

/* Of two values of a field, only the stored one can matter. */
static void merge_record(struct inheritance *in, struct str key, const json_t *other)
{
    struct model_ref ref;
    if (in->present == NULL && model_key_parse(key, &ref)) {
        struct model_resource *r = change_writer_stored(in->writer, ref.kind, key);
        in->present = r != NULL ? change_merge_fields(r, CHANGE_MERGE_ALL) : NULL;
        model_destroy(r);
    }
    json_t *fields = json_object_get(other, "fields");
    json_each_member (name, hash, fields) {
        if (json_equal(hash, json_object_get(in->present, name)))
            json_put_shared(json_object_get(in->record, "fields"), name, hash);
    }
    if (json_get_bool(other, "owned"))
        json_put_bool(in->record, "owned", true);
}

static bool inherit(void *user, struct str name, struct str value)
{
    struct inheritance *in = user;
    struct str slot = {0};
    const struct str key = writer_records_split(name, &slot);
    if (!is_inherited(in->writer, slot, NULL) || str_eq(value, in->previous))
        return true;
    in->previous = value;
    json_t *other = parse_record(in->writer, value);
    if (in->record == NULL)
        in->record = json_incref(other);
    else if (other != NULL && !json_equal(other, in->record))
        merge_record(in, key, other);
    json_decref(other);
    return true;
}

/* Returns the writer's record, merged with those that it takes over; or NULL. */
static json_t *read_record(const struct change_writer *w, struct str key)
{
    struct inheritance in = {.writer = w, .record = read_own_record(w, key)};
    if (w->nodes != NULL)
        each_record(w->read, key, inherit, &in);
    json_decref(in.present);
    return in.record;
}

static bool retire(void *user, struct str name, struct str value)
{
    struct change_writer *w = user;
    struct str slot = {0};
    bool has_departed = false;
    (void)writer_records_split(name, &slot);
    if (is_inherited(w, slot, &has_departed) && has_departed &&
        !str_eq(value, WRITER_RECORDS_TOMBSTONE))
        add_op(w, name, WRITER_RECORDS_TOMBSTONE);
    return true;
}

/* --- entries --- */

/* Records are not encrypted, and a hash would confirm a guessed secret. */
static bool has_secret(const struct model_resource *r)
{
    if (!change_secrets_has_redacted(r->kind, NULL))
        return false;
    json_t *json = model_encode(r, MODEL_TO_STORE);
    const bool has = change_secrets_has_redacted(r->kind, json);
    json_decref(json);
    return has;
}

/* Adds to record, and reports, the candidates that r has and the record's fields lack. */
static void add_leftovers(struct change_writer *w, json_t *record, json_t *candidates,
                          const struct model_resource *r)
{
    const json_t *fields = json_object_get(record, "fields");
    char label[MODEL_LABEL_SIZE];
    struct buf names;
    json_t *present = change_merge_fields(r, CHANGE_MERGE_ALL);
    json_t *leftovers = json_object();
    buf_init(&names, NAMES_MAX);
    json_each_member (name, hash, candidates) {
        if (json_object_get(fields, name) != NULL ||
            !json_equal(hash, json_object_get(present, name)))
            continue;
        json_put_shared(leftovers, name, hash);
        (void)!buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", name);
    }
    const struct model_ref ref = model_ref_of(r);
    model_ref_label(&ref, label);
    aliases_show_list(r->kind, &names);
    if (names.len > 0) {
        model_problems_add(&w->leftovers, "", "%s has %s, which the file lacks", label,
                           buf_cstr(&names));
        json_put_shared(record, "leftovers", leftovers);
    }
    buf_finish(&names);
    json_decref(leftovers);
    json_decref(present);
}

/* The same for the leftovers of the last record and the stored resource. */
static void add_stored_leftovers(struct change_writer *w, const struct change_writer_entry *e,
                                 json_t *record, const json_t *last)
{
    json_t *candidates = json_object_get(last, "leftovers");
    struct model_resource *stored =
        candidates != NULL ? change_writer_stored(w, (*e->resource)->kind, e->key) : NULL;
    if (stored != NULL)
        add_leftovers(w, record, candidates, stored);
    model_destroy(stored);
}

void change_writer_find_leftovers(struct change_writer *w, const struct change_writer_entry *e)
{
    json_t *record = read_record(w, e->key);
    add_stored_leftovers(w, e, record, record);
    json_decref(record);
}

static json_t *make_record(const struct change_writer *w, const struct change_writer_entry *e)
{
    const struct model_resource *r = *e->resource;
    json_t *record = json_pack("{s:o}", "fields", change_merge_fields(r, e->stated));
    if (e->is_owned)
        json_put_bool(record, "owned", true);
    if (e->is_initial)
        json_put_bool(record, "initial", true);
    if (e->has_data_file)
        json_put_bool(record, "dataFile", true);
    if (w->id.len > 0)
        json_put_str(record, "id", w->id);
    if (e->hash != NULL && !has_secret(r))
        json_put(record, "hash", json_string(e->hash));
    return record;
}

json_t *change_writer_fields(const struct change_writer *w, struct str key)
{
    json_auto_t *record = read_own_record(w, key);
    return json_incref(json_object_get(record, "fields"));
}

void change_writer_set_fields(struct change_writer *w, struct str key, json_t *fields)
{
    json_auto_t *record = json_pack("{s:O, s:o}", "fields", fields, "id", json_text_string(w->id));
    write_record(w, key, record);
}

void change_writer_keep(struct change_writer *w, struct str key)
{
    if (w->listed == NULL)
        w->listed = json_object();
    (void)json_object_setn_new_nocheck(w->listed, key.p, key.len, json_true());
}

/* Takes both records. */
static void replace_record(struct change_writer *w, struct str key, json_t *last, json_t *record)
{
    if (w->nodes != NULL) {
        each_record(w->read, key, retire, w);
        json_decref(last);
        last = read_own_record(w, key);
    }
    if (record != NULL && !json_equal(record, last))
        write_record(w, key, record);
    change_writer_keep(w, key);
    json_decref(record);
    json_decref(last);
}

void change_writer_record(struct change_writer *w, const struct change_writer_entry *e)
{
    if ((*e->resource)->kind == MODEL_DOCUMENT)
        return;
    json_t *last = read_record(w, e->key);
    json_t *record = make_record(w, e);
    add_stored_leftovers(w, e, record, last);
    replace_record(w, e->key, last, record);
}

void change_writer_postpone(struct change_writer *w, const struct change_writer_entry *e)
{
    json_t *last = read_record(w, e->key);
    replace_record(w, e->key, last, json_incref(last));
}

struct change_writer_state change_writer_inspect(const struct change_writer *w,
                                                 const struct change_writer_entry *e)
{
    const struct model_resource *r = *e->resource;
    struct str value = {0};
    const enum store_table table = stored_resource_table(r->kind);
    if (!store_get(w->read, table, e->key, &value))
        return (struct change_writer_state){0};
    struct change_writer_state state = {.revision = store_value_revision(value)};
    json_t *record = read_record(w, e->key);
    if (record == NULL)
        return state;
    json_t *fields = change_merge_fields(r, e->stated);
    const json_t *last = json_object_get(record, "fields");
    struct model_resource *stored =
        json_equal(fields, last) ? NULL : change_writer_stored(w, r->kind, e->key);
    state.is_recorded = (!e->has_data_file || json_object_get(record, "dataFile") != NULL) &&
                        (!e->is_initial || json_get_bool(record, "initial"));
    /* A joining node records its entries without writing them. */
    state.has_same_hash = w->nodes == NULL && e->hash != NULL &&
                          str_eq(json_text_member(record, "hash"), str_of(e->hash));
    state.has_dropped =
        change_merge_has_dropped(&(struct change_merge){.last = last, .stored = stored}, fields);
    model_destroy(stored);
    json_decref(fields);
    json_decref(record);
    return state;
}

struct agreement {
    struct str slot;
    struct str text; /* of the records so far */
    bool has_own;
    bool differs;
};

static bool compare_record(void *user, struct str name, struct str value)
{
    struct agreement *a = user;
    struct str slot = {0};
    if (str_eq(value, WRITER_RECORDS_TOMBSTONE))
        return true;
    (void)writer_records_split(name, &slot);
    a->has_own |= str_eq(slot, a->slot);
    a->differs = a->text.len > 0 && !str_eq(value, a->text);
    a->text = value;
    return !a->differs;
}

/* Runs for each entry of each reload, so it parses nothing. */
bool change_writer_is_undisputed(const struct change_writer *w, struct str key, struct str hash)
{
    struct agreement a = {.slot = w->slot};
    each_record(w->read, key, compare_record, &a);
    return a.has_own && !a.differs && str_contains(a.text, hash) &&
           !str_contains(a.text, STR("\"leftovers\""));
}

static bool reverts_guard(const struct change_writer_entry *e, const json_t *last,
                          const struct model_resource *stored)
{
    static const char *const guards[] = {"policies.access", "policies.auth", "guards"};
    json_t *wanted = change_merge_fields(*e->resource, e->stated);
    json_t *current = change_merge_fields(stored, CHANGE_MERGE_ALL);
    bool reverts = false;
    for (size_t i = 0; i < ARRAY_LEN(guards) && !reverts; i++) {
        const json_t *own = json_object_get(wanted, guards[i]);
        const json_t *other = json_object_get(current, guards[i]);
        reverts = other != NULL && json_equal(own, other) == 0 &&
                  (last == NULL || json_equal(own, json_object_get(last, guards[i])) != 0);
    }
    json_decref(wanted);
    json_decref(current);
    return reverts;
}

bool change_writer_has_stale_guard(const struct change_writer *w,
                                   const struct change_writer_entry *e, struct str applied)
{
    if ((*e->resource)->kind != MODEL_ROUTE)
        return false;
    json_t *record = read_record(w, e->key);
    const bool is_overwritten =
        record != NULL ? !str_eq(json_text_member(record, "hash"), applied)
                       : change_writer_other_owner(w->read, e->key, applied, STR("")).len > 0;
    struct model_resource *stored =
        is_overwritten ? change_writer_stored(w, MODEL_ROUTE, e->key) : NULL;
    const bool is_stale = stored != NULL && stored->route.guards != NULL &&
                          reverts_guard(e, json_object_get(record, "fields"), stored);
    model_destroy(stored);
    json_decref(record);
    return is_stale;
}

void change_writer_list_drift(const struct change_writer *w, const struct change_writer_entry *e,
                              struct buf *names)
{
    struct model_resource *stored = change_writer_stored(w, (*e->resource)->kind, e->key);
    const struct change_merge m = {.stated = e->stated, .stored = stored};
    if (stored != NULL && stored->kind == MODEL_DOCUMENT)
        (void)!buf_add(names, str_of(model_equal(stored, *e->resource) ? "" : "data"));
    else if (stored != NULL)
        change_merge_list_drift(&m, *e->resource, names);
    model_destroy(stored);
}

static void merge(struct change_writer *w, const struct change_writer_entry *e,
                  struct model_problems *problems)
{
    char label[MODEL_LABEL_SIZE];
    struct buf removed;
    const struct model_ref ref = model_ref_of(*e->resource);
    json_t *record = read_record(w, e->key);
    struct model_resource *stored = change_writer_stored(w, ref.kind, e->key);
    const bool is_shared =
        record != NULL || e->surplus != NULL || str_eq(e->key, DEFAULT_NAMESPACE);
    json_t *last = json_object();
    (void)json_object_update(last, json_object_get(record, "fields"));
    (void)json_object_update(last, e->surplus);
    const struct change_merge m = {
        .stated = e->stated, .last = last, .stored = stored, .keeps_all = e->is_owned && is_shared};
    model_ref_label(&ref, label);
    buf_init(&removed, NAMES_MAX);
    change_merge_run(&m, e->resource, &removed, e->path, problems);
    if (removed.len > 0 && w->removed != NULL)
        (void)json_object_setn_new_nocheck(w->removed, e->key.p, e->key.len,
                                           json_text_string(buf_str(&removed)));
    aliases_show_list(ref.kind, &removed);
    if (removed.len > 0)
        model_problems_add_note(&w->notes, MODEL_CAUSE_REMOVED, "from %s: %s", label,
                                buf_cstr(&removed));
    buf_finish(&removed);
    json_decref(last);
    model_destroy(stored);
    json_decref(record);
}

/* Returns the values that may be leftovers after a write, or NULL. */
static json_t *leftover_candidates(const struct change_writer *w,
                                   const struct change_writer_entry *e, const json_t *last)
{
    if (last != NULL || w->id.len > 0)
        return json_incref(json_object_get(last, "leftovers"));
    struct model_resource *stored = change_writer_stored(w, (*e->resource)->kind, e->key);
    if (stored == NULL)
        return NULL;
    json_t *candidates = change_merge_fields(stored, CHANGE_MERGE_ALL);
    json_t *own = change_merge_fields(*e->resource, CHANGE_MERGE_ALL); /* with derived values */
    for (void *it = json_object_iter(own); it != NULL; it = json_object_iter_next(own, it))
        (void)json_object_del(candidates, json_object_iter_key(it));
    json_decref(own);
    if (str_eq(e->key, DEFAULT_NAMESPACE))
        (void)json_object_del(candidates, "tags"); /* the server's */
    model_destroy(stored);
    return candidates;
}

void change_writer_merge(struct change_writer *w, const struct change_writer_entry *e,
                         struct model_problems *problems)
{
    if ((*e->resource)->kind == MODEL_DOCUMENT)
        return;
    json_t *last = read_record(w, e->key);
    json_t *record = make_record(w, e);
    json_t *candidates = leftover_candidates(w, e, last);
    merge(w, e, problems);
    if (candidates != NULL)
        add_leftovers(w, record, candidates, *e->resource);
    json_decref(candidates);
    replace_record(w, e->key, last, record);
}

/* --- pruning --- */

struct prune {
    struct change_writer *writer;
    change_writer_prune_fn fn;
    void *user;
    struct str previous; /* the resource that was pruned last */
};

static bool has_module_storage(struct store_read *read, const struct model_ref *ref)
{
    struct buf prefix;
    bool found = false;
    buf_init(&prefix, STORE_KEY_MAX);
    if (ref->kind == MODEL_NAMESPACE && kv_value_key(&prefix, ref->name, STR("")))
        found = store_has_prefix(read, STORE_ENTRIES, buf_str(&prefix));
    buf_finish(&prefix);
    return found;
}

/* Returns the default namespace without what the file wrote. */
static struct model_resource *reset_default_namespace(struct change_writer *w)
{
    struct model_problems problems = {0};
    json_t *entry = json_pack("{s:s}", "name", "default");
    struct model_resource *r =
        model_decode(MODEL_NAMESPACE, entry, MODEL_FROM_CONFIG, NULL, "", &problems);
    const struct change_writer_entry e = {
        .key = DEFAULT_NAMESPACE, .resource = &r, .path = "", .is_owned = true};
    merge(w, &e, &problems);
    model_problems_finish(&problems);
    json_decref(entry);
    return r;
}

bool change_writer_owns(const struct change_writer *w, struct str key)
{
    json_t *record = read_record(w, key);
    const bool is_owned = json_get_bool(record, "owned");
    json_decref(record);
    return is_owned || json_object_getn(w->adopted, key.p, key.len) != NULL;
}

static enum change_exposure_fate fate_of(void *user, struct str key)
{
    const struct change_writer *w = user;
    if (json_object_getn(w->listed, key.p, key.len) != NULL)
        return CHANGE_EXPOSURE_LISTED;
    json_auto_t *own = w->prunes_initial ? read_own_record(w, key) : NULL;
    const bool is_pruned =
        json_get_bool(own, "initial") || (!w->spares_owned && change_writer_owns(w, key));
    return is_pruned ? CHANGE_EXPOSURE_PRUNED : CHANGE_EXPOSURE_FOREIGN;
}

/* Returns true for a domain with a client CA. Writes a reason if it must stay. */
static bool check_mtls(struct change_writer *w, struct str key, char reason[REASON_SIZE])
{
    char route[MODEL_LABEL_SIZE];
    struct model_resource *r = change_writer_stored(w, MODEL_DOMAIN, key);
    const bool has_ca = r != NULL && r->domain.client_ca[0] != '\0';
    if (has_ca && change_exposure_find(w->read, &r->domain, fate_of, w, route)) {
        (void)snprintf(reason, REASON_SIZE,
                       "its clientCa guards %s; delete that route, or delete the domain through "
                       "the admin API",
                       route);
    }
    model_destroy(r);
    return has_ca;
}

static void prune_one(const struct prune *p, struct str key, const struct model_ref *ref)
{
    struct change_writer *w = p->writer;
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    const bool is_default = str_eq(key, DEFAULT_NAMESPACE);
    const char *why = json_get_string(w->kept, label);
    if (why == NULL && !is_default && has_module_storage(w->read, ref))
        why = "it has module storage";
    char reason[REASON_SIZE] = "";
    const bool is_mtls = ref->kind == MODEL_DOMAIN && check_mtls(w, key, reason);
    if (why == NULL && reason[0] != '\0')
        why = reason;
    if (why == NULL)
        why = p->fn(p->user, key, is_default ? reset_default_namespace(w) : NULL, label);
    if (why != NULL) {
        model_problems_add(&w->notes, "", "%s is no longer in the file, but stays: %s", label, why);
        return;
    }
    json_put_bool(w->deleted, label, true);
    if (is_default) {
        each_record(w->read, key, retire, w);
        clear_record(w, key);
        return;
    }
    model_problems_add_note(&w->notes, MODEL_CAUSE_DELETED, "%s, which the file no longer has%s",
                            label, is_mtls ? "; its clientCa no longer guards any route" : "");
}

static bool on_record(void *user, struct str name, struct str value)
{
    struct prune *p = user;
    struct change_writer *w = p->writer;
    struct model_ref ref;
    struct str stored = {0};
    struct str slot = {0};
    const struct str key = writer_records_split(name, &slot);
    const bool is_own = str_eq(slot, w->slot);
    if ((!is_own && !is_inherited(w, slot, NULL)) || str_eq(key, p->previous) ||
        json_object_getn(w->listed, key.p, key.len) != NULL || !model_key_parse(key, &ref))
        return true;
    json_t *record = parse_record(w, value);
    const bool is_owned = (!w->spares_owned && json_get_bool(record, "owned")) ||
                          (w->prunes_initial && is_own && json_get_bool(record, "initial"));
    if (is_owned && store_get(w->read, STORE_RESOURCES, key, &stored)) {
        p->previous = key;
        prune_one(p, key, &ref);
    } else if (is_owned && is_own) {
        clear_record(w, key);
    }
    json_decref(record);
    return true;
}

void change_writer_prune(struct change_writer *w, change_writer_prune_fn fn, void *user)
{
    struct prune p = {.writer = w, .fn = fn, .user = user};
    w->deleted = json_object();
    store_each(w->read, STORE_META, WRITER_RECORDS_PREFIX, STR(""), on_record, &p);
    for (void *it = json_object_iter(w->adopted); it != NULL;
         it = json_object_iter_next(w->adopted, it)) {
        const struct str key = {json_object_iter_key(it), json_object_iter_key_len(it)};
        struct model_ref ref;
        if (model_key_parse(key, &ref))
            prune_one(&p, key, &ref);
    }
}

bool change_writer_keep_rejected(struct change_writer *w, const struct change_result *result)
{
    const size_t before = json_object_size(w->kept);
    for (size_t i = 0; i < result->problems.n; i++) {
        const struct model_problem *p = &result->problems.v[i];
        if (json_object_get(w->deleted, p->path) != NULL)
            json_put_str(w->kept, p->path, str_of(p->text));
    }
    if (result->error.code == ERR_CONFLICT && json_object_size(w->deleted) == 1) {
        json_put_str(w->kept, json_object_iter_key(json_object_iter(w->deleted)),
                     str_of(result->error.msg));
    }
    return json_object_size(w->kept) > before;
}

struct search {
    const char *flag;
    bool found;
};

static bool find_flag(void *user, struct str key, struct str value)
{
    struct search *s = user;
    (void)key;
    json_t *record = json_text_parse(value, NULL);
    s->found = json_get_bool(record, s->flag) && json_object_get(record, "id") == NULL;
    json_decref(record);
    return !s->found;
}

static bool has_flag(struct store_read *read, struct str key, const char *flag)
{
    struct search s = {flag, false};
    each_record(read, key, find_flag, &s);
    return s.found;
}

bool change_writer_is_owned(struct store_read *read, struct str key)
{
    return has_flag(read, key, "owned");
}

bool change_writer_has_data_file(struct store_read *read, struct str key)
{
    return has_flag(read, key, "dataFile");
}

struct owner_search {
    struct str hash;
    struct str own;
    struct str found;
};

static bool find_owner(void *user, struct str name, struct str value)
{
    struct owner_search *s = user;
    struct str slot = {0};
    (void)writer_records_split(name, &slot);
    if (!str_starts(slot, STR(WRITER_RECORDS_NODE)))
        return true;
    const struct str node = str_skip(slot, strlen(WRITER_RECORDS_NODE));
    json_t *record = json_text_parse(value, NULL);
    const struct str hash = json_text_member(record, "hash"); /* see has_secret() */
    if (json_get_bool(record, "owned") && !str_eq(node, s->own) &&
        (hash.len == 0 || str_eq(hash, s->hash)))
        s->found = node;
    json_decref(record);
    return s->found.len == 0;
}

struct str change_writer_other_owner(struct store_read *read, struct str key, struct str hash,
                                     struct str own)
{
    struct owner_search s = {.hash = hash, .own = own};
    each_record(read, key, find_owner, &s);
    return s.found;
}
