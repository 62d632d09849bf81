#include "programs/runtime/memory_state.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "programs/runtime/server_mode.h"
#include "proxy/setup/pagination.h"

enum { RESULT_MAX = 64 * 1024 * 1024 };

void memory_state_init(struct memory_state *s, size_t document_max,
                       const struct kv_store_options *storage)
{
    *s = (struct memory_state){.collections = json_object(),
                               .documents = json_object(),
                               .secrets = json_object(),
                               .document_max = document_max};
    memory_storage_init(&s->storage, storage);
}

void memory_state_finish(struct memory_state *s)
{
    json_decref(s->collections);
    json_decref(s->documents);
    json_decref(s->secrets);
    memory_storage_finish(&s->storage);
}

void memory_state_clear(struct memory_state *s)
{
    (void)json_object_clear(s->collections);
    (void)json_object_clear(s->documents);
    (void)json_object_clear(s->secrets);
    s->secrets_revision++;
    memory_storage_clear(&s->storage);
}

static json_t *or_null(json_t *found)
{
    return found != NULL ? json_incref(found) : json_null();
}

static bool is_own(const json_t *collection)
{
    return strcmp(json_get_text(collection, "namespace"), server_mode_namespace()) == 0;
}

static json_t *query_for(const json_t *collection)
{
    return json_pack("{s:s, s:s}", "namespace", json_get_text(collection, "namespace"),
                     "collection", json_get_text(collection, "name"));
}

/* Returns the named collection as a new reference, or NULL with e filled. ns may be "". */
static json_t *require_collection(const struct memory_state *s, const char *ns, const char *name,
                                  struct err *e)
{
    const bool has_server = server_mode_has_documents();
    const bool is_other = has_server && ns[0] != '\0' && strcmp(ns, server_mode_namespace()) != 0;
    json_t *found = is_other ? NULL : json_object_get(s->collections, name);
    if (name[0] == '\0') {
        (void)err_set(e, ERR_INVALID, "collection is required");
        return NULL;
    }
    if (found == NULL && has_server) {
        return server_mode_read_documents(
            json_pack("{s:s, s:s}", "namespace", ns, "collection", name), e);
    }
    if (json_is_object(found))
        return json_incref(found);
    (void)err_set(e, ERR_NOT_FOUND, "collection %s/%s: not found", server_mode_namespace(), name);
    return NULL;
}

/* The same for a write, which reaches no other namespace. */
static json_t *require_own(const struct memory_state *s, const char *name, struct err *e)
{
    json_auto_t *found = require_collection(s, "", name, e);
    if (found == NULL || (is_own(found) && strcmp(json_get_text(found, "name"), name) == 0))
        return json_incref(found);
    (void)err_set(e, ERR_NOT_FOUND, "collection %s/%s: not found", server_mode_namespace(), name);
    return NULL;
}

/* Returns the documents that this process has written or deleted, or NULL. */
static json_t *changes_of(const struct memory_state *s, const json_t *collection)
{
    return is_own(collection) ? json_object_get(s->documents, json_get_text(collection, "name"))
                              : NULL;
}

/* Takes ownership of query. Returns none if no server has the collection, and NULL on failure. */
static json_t *read_stored(json_t *query, json_t *none, struct err *e)
{
    struct err cause = {.code = ERR_NOT_FOUND};
    json_t *found =
        server_mode_has_documents() ? server_mode_read_documents(json_incref(query), &cause) : NULL;
    json_decref(query);
    if (found != NULL || cause.code == ERR_NOT_FOUND)
        return found != NULL ? found : json_incref(none);
    (void)err_set(e, cause.code, "%s", cause.msg);
    return NULL;
}

static int compare_keys(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Lists documents sorted by ID, as a server does. */
static json_t *list_documents(const struct memory_state *s, const json_t *collection,
                              uint64_t offset, uint64_t limit, struct err *e)
{
    json_t *changes = changes_of(s, collection);
    const uint64_t skipped = json_object_size(changes) == 0 ? offset : 0; /* by the server */
    const uint64_t needed = offset - skipped + limit + json_object_size(changes);
    json_t *query = query_for(collection);
    json_put_int(query, "offset", (json_int_t)skipped);
    json_put_int(query, "limit", (json_int_t)needed);
    json_auto_t *none = json_array();
    json_auto_t *stored = read_stored(query, none, e);
    if (stored == NULL)
        return NULL;
    json_auto_t *documents = json_object();
    json_each (document, stored)
        json_put_shared(documents, json_get_text(document, "id"), document);
    json_each_member (id, document, changes)
        json_put_shared(documents, id, document);
    const char **keys = mem_calloc(json_object_size(documents) + 1, sizeof(*keys));
    size_t n = 0;
    json_each_member (key, document, documents) {
        if (!json_is_null(document))
            keys[n++] = key;
    }
    qsort(keys, n, sizeof(*keys), compare_keys);
    json_t *list = json_array();
    for (size_t i = (size_t)(offset - skipped); i < n && json_array_size(list) < (size_t)limit; i++)
        json_push_shared(list, json_object_get(documents, keys[i]));
    free(keys);
    return list;
}

/* Returns the document or JSON null as a new reference, or NULL with e filled. */
static json_t *get_document(const struct memory_state *s, const json_t *collection, const char *id,
                            struct err *e)
{
    json_t *changed = json_object_get(changes_of(s, collection), id);
    if (id[0] == '\0') {
        (void)err_set(e, ERR_INVALID, "id is required");
        return NULL;
    }
    if (changed != NULL)
        return json_incref(changed);
    json_t *query = query_for(collection);
    json_put_string(query, "id", id);
    return read_stored(query, json_null(), e);
}

static json_t *read_documents(const struct memory_state *s, enum script_state_op op,
                              const json_t *args, struct err *e)
{
    uint64_t limit = 0;
    uint64_t offset = 0;
    json_auto_t *collection = require_collection(s, json_get_text(args, "namespace"),
                                                 json_get_text(args, "collection"), e);
    if (collection == NULL)
        return NULL;
    if (op == SCRIPT_GET_DOCUMENT)
        return get_document(s, collection, json_get_text(args, "id"), e);
    return pagination_limit(args, &limit, e) && pagination_offset(args, &offset, e)
               ? list_documents(s, collection, offset, limit, e)
               : NULL;
}

/* Decodes a resource as the admin API does. */
static struct model_resource *decode(enum model_kind kind, const json_t *args, struct err *e)
{
    struct model_problems problems = {0};
    const char *home = server_mode_namespace();
    struct model_resource *r = model_decode(kind, args, MODEL_FROM_API, home, "", &problems);
    const char *ns = json_get_text(args, "namespace");
    if (r == NULL) {
        const struct model_problem *p = &problems.v[0];
        (void)err_set(e, ERR_INVALID, "%s%s%s", p->path, p->path[0] != '\0' ? ": " : "", p->text);
    } else if (ns[0] != '\0' && strcmp(ns, home) != 0) {
        (void)err_set(e, ERR_FORBIDDEN, "a module of namespace %s may not write to namespace %s",
                      home, ns);
        model_destroy(r);
        r = NULL;
    }
    model_problems_finish(&problems);
    return r;
}

static json_t *put_collection(struct memory_state *s, const json_t *args, struct err *e)
{
    struct model_resource *r = decode(MODEL_COLLECTION, args, e);
    if (r == NULL || !memory_schema_check_collection(&s->schema, &r->collection, e)) {
        model_destroy(r);
        return NULL;
    }
    json_t *stored = model_encode(r, MODEL_TO_API);
    const char *name = r->collection.name;
    json_put_shared(s->collections, name, stored);
    model_destroy(r);
    return stored;
}

bool memory_state_put_secret(struct memory_state *s, struct str name, struct str data,
                             struct err *e)
{
    json_t *args =
        json_pack("{s:o, s:o}", "name", json_text_string(name), "data", json_text_string(data));
    struct model_resource *r = decode(MODEL_SECRET, args, e);
    if (r != NULL)
        json_put_str(s->secrets, r->secret.name, str_of(r->secret.data));
    s->secrets_revision++;
    model_destroy(r);
    json_decref(args);
    return r != NULL;
}

static int64_t now_ms(const struct memory_state *s)
{
    return s->clock != NULL && s->clock->stopped ? (int64_t)s->clock->wall_ms : now_wall_ms();
}

static void set_times(const struct memory_state *s, struct model_document *d, const json_t *before)
{
    char now[NOW_RFC3339_SIZE];
    now_rfc3339(now_ms(s), now);
    const char *created = json_get_text(before, "createdAt");
    free(d->created_at);
    free(d->updated_at);
    d->created_at = mem_strdup(created[0] != '\0' ? created : now);
    d->updated_at = mem_strdup(now);
}

static bool fits(const struct memory_state *s, const json_t *collection,
                 const struct model_document *d, struct err *e)
{
    if (json_dumpb(d->data, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY) <= s->document_max)
        return memory_schema_check_document(&s->schema, json_object_get(collection, "schema"), d,
                                            e);
    (void)err_set(e, ERR_INVALID, "data: it has more than %zu bytes (limits.document_max)",
                  s->document_max);
    return false;
}

static json_t *put_document(struct memory_state *s, const json_t *args, struct err *e)
{
    struct model_resource *r = decode(MODEL_DOCUMENT, args, e);
    if (r == NULL)
        return NULL;
    struct model_document *d = &r->document;
    json_auto_t *collection = require_own(s, d->collection, e);
    json_t *stored = NULL;
    if (collection == NULL) {
        (void)err_set(e, ERR_INVALID, "collection: collection not found: %s", d->collection);
    } else if (fits(s, collection, d, e)) {
        struct err withheld = {0};
        json_auto_t *before = get_document(s, collection, d->id, &withheld);
        set_times(s, d, before);
        stored = model_encode(r, MODEL_TO_API);
        json_put_shared(json_ensure_object(s->documents, d->collection), d->id, stored);
    }
    model_destroy(r);
    return stored;
}

/* A null hides the server's entry. */
static json_t *remove_entry(json_t *entries, const char *name)
{
    if (server_mode_has_documents())
        json_put(entries, name, json_null());
    else
        (void)json_object_del(entries, name);
    return json_null();
}

static json_t *delete_collection(struct memory_state *s, const json_t *args, struct err *e)
{
    const char *name = json_get_text(args, "name");
    if (name[0] == '\0') {
        (void)err_set(e, ERR_INVALID, "name is required");
        return NULL;
    }
    json_auto_t *collection = require_own(s, name, e);
    json_auto_t *left = collection != NULL ? list_documents(s, collection, 0, UINT32_MAX, e) : NULL;
    if (left == NULL)
        return NULL;
    if (json_array_size(left) == 0)
        return remove_entry(s->collections, name);
    (void)err_set(e, ERR_CONFLICT, "collection %s/%s: still has %zu documents",
                  server_mode_namespace(), name, json_array_size(left));
    return NULL;
}

static json_t *delete_document(struct memory_state *s, const json_t *args, struct err *e)
{
    const char *id = json_get_text(args, "id");
    const char *name = json_get_text(args, "collection");
    json_auto_t *collection = require_own(s, name, e);
    json_auto_t *found = collection != NULL ? get_document(s, collection, id, e) : NULL;
    if (json_is_object(found))
        return remove_entry(json_ensure_object(s->documents, name), id);
    if (found != NULL)
        (void)err_set(e, ERR_NOT_FOUND, "document %s/%s/%s: not found", server_mode_namespace(),
                      name, id);
    return NULL;
}

static json_t *run(struct memory_state *s, enum script_state_op op, const json_t *args,
                   struct err *e)
{
    if (memory_storage_handles(op)) {
        server_mode_note_empty_storage();
        return memory_storage_run(&s->storage, op, args, (uint64_t)now_ms(s), e);
    }
    switch ((int)op) {
    case SCRIPT_GET_SECRET:
        server_mode_note_withheld(json_get_text(args, "name"));
        return or_null(json_object_get(s->secrets, json_get_text(args, "name")));
    case SCRIPT_GET_SECRETS:
        server_mode_note_withheld(NULL);
        return json_incref(s->secrets);
    case SCRIPT_GET_COLLECTION:
        return require_collection(s, json_get_text(args, "namespace"), json_get_text(args, "name"),
                                  e);
    case SCRIPT_GET_DOCUMENT:
    case SCRIPT_GET_DOCUMENTS:
        return read_documents(s, op, args, e);
    case SCRIPT_PUT_COLLECTION:
        return put_collection(s, args, e);
    case SCRIPT_PUT_DOCUMENT:
        return put_document(s, args, e);
    case SCRIPT_DELETE_COLLECTION:
        return delete_collection(s, args, e);
    case SCRIPT_DELETE_DOCUMENT:
        return delete_document(s, args, e);
    default:
        (void)err_set(e, ERR_INVALID,
                      "dgate-runtime does not support this operation; use a server");
        return NULL;
    }
}

bool memory_state_execute(struct memory_state *s, const struct script_state_request *request,
                          struct buf *out, struct err *e)
{
    json_t *args = json_text_parse(request->args, e);
    json_t *result = json_is_object(args) ? run(s, request->op, args, e) : NULL;
    if (args != NULL && !json_is_object(args))
        (void)err_set(e, ERR_INVALID, "an object is expected");
    const bool fits = result != NULL && json_text_write(out, result);
    if (result != NULL && !fits)
        (void)err_set(e, ERR_TOO_LARGE, SCRIPT_STATE_RESULT_TOO_LARGE);
    json_decref(result);
    json_decref(args);
    return fits;
}

void memory_state_request(struct memory_state *s, const struct script_state_request *request,
                          script_state_done done, void *user)
{
    struct err e = {0};
    struct buf out;
    buf_init(&out, RESULT_MAX);
    const bool ok = memory_state_execute(s, request, &out, &e);
    done(user, buf_str(&out), ok ? NULL : &e);
    buf_finish(&out);
}
