/* A save is one apply. Its "writer" makes the server remove what the file no longer has. If the
 * apply is rejected, the changed entries are sent one by one, so that the valid ones go live and
 * each error has its entry. */
#include "programs/cli/dev/dev_upload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/origins.h"
#include "config/model/operations/hidden_fields.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

enum { PATH_MAX_BYTES = 8192, NAME_SIZE = 32 };

/* A resource that was sent. */
struct sent {
    enum model_kind kind;
    json_t *entry;     /* as last sent */
    json_t *before;    /* the original resource; NULL: there was none */
    bool is_live;      /* the server accepted the entry */
    bool is_collected; /* it has changed, and is part of the pending apply */
    bool has_changed;
};

struct dev_upload {
    struct client *client;
    const char *ns;
    char writer[NAME_SIZE];
    struct {
        VEC_OF(struct sent);
    } sent;
};

/* Referenced kinds come first. */
static const enum model_kind ORDER[] = {MODEL_NAMESPACE, MODEL_SECRET, MODEL_COLLECTION,
                                        MODEL_SERVICE,   MODEL_MODULE, MODEL_LISTENER,
                                        MODEL_ROUTE,     MODEL_DOMAIN, MODEL_DOCUMENT};

struct dev_upload *dev_upload_create(struct client *c, const char *ns)
{
    struct dev_upload *u = mem_alloc(sizeof(*u));
    *u = (struct dev_upload){.client = c, .ns = ns};
    return u;
}

void dev_upload_destroy(struct dev_upload *u)
{
    if (u == NULL)
        return;
    for (size_t i = 0; i < u->sent.n; i++) {
        json_decref(u->sent.v[i].entry);
        json_decref(u->sent.v[i].before);
    }
    vec_finish(&u->sent);
    free(u);
}

static struct str namespace_of(const struct model_ref *ref)
{
    return ref->ns.len > 0 ? ref->ns : STR("default");
}

static bool is_same(const struct model_ref *a, const struct model_ref *b)
{
    return str_eq(a->name, b->name) && str_eq(namespace_of(a), namespace_of(b)) &&
           str_eq(a->collection, b->collection);
}

static struct sent *find(struct dev_upload *u, enum model_kind kind, const struct model_ref *ref)
{
    for (size_t i = 0; i < u->sent.n; i++) {
        struct sent *s = &u->sent.v[i];
        const struct model_ref existing = resource_path_ref(s->entry, kind);
        if (s->kind == kind && is_same(&existing, ref))
            return s;
    }
    return NULL;
}

/* Saves the original resource before it is replaced. */
static enum exit_status save_original(struct dev_upload *u, enum model_kind kind, json_t *entry)
{
    struct client_response response = {0};
    struct buf path;
    const struct model_ref ref = resource_path_ref(entry, kind);
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok = resource_path_write(&path, &ref);
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    const enum exit_status status =
        ok ? client_send(u->client, &get, &response) : diag_usage("the request URL is too long");
    buf_finish(&path);
    if (status != EXIT_STATUS_OK)
        return status;
    const struct sent s = {
        .kind = kind,
        .entry = json_incref(entry),
        .before = json_incref(json_object_get(response.json, "data")),
    };
    vec_push(&u->sent, s);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

/* Consumes word and the number after it from text. */
static bool consume_number(struct str *text, struct str word, uint64_t *ret)
{
    size_t end = word.len;
    while (end < text->len && text->p[end] >= '0' && text->p[end] <= '9')
        end++;
    if (!str_to_u64(str_slice(*text, word.len, end), UINT32_MAX, ret))
        return false;
    *text = str_skip(*text, end);
    return true;
}

/* Adds the compile error "line 4, column 29: text" as a problem at FILE:4:29. */
static bool add_source_error(struct model_problems *problems, const char *file, struct str text)
{
    const struct str line_word = STR("line ");
    const struct str column_word = STR(", column ");
    uint64_t line = 0;
    uint64_t column = 0;
    char location[PATH_MAX_BYTES];
    if (file == NULL || !str_starts(text, line_word) || !consume_number(&text, line_word, &line) ||
        !str_starts(text, column_word) || !consume_number(&text, column_word, &column))
        return false;
    (void)snprintf(location, sizeof(location), "%s:%u:%u", file, (unsigned)line, (unsigned)column);
    model_problems_add(problems, location, "%.*s",
                       STR_ARG(str_starts(text, STR(": ")) ? str_skip(text, 2) : text));
    return true;
}

/* State of one upload pass. */
struct upload_pass {
    struct dev_upload *u;
    const char *path;      /* of the resource file */
    const char *source;    /* the module's source file; NULL: none */
    const json_t *origins; /* as in struct resource_file */
    size_t index;          /* of the entry in its list */
    size_t sent;
    struct model_problems *problems;
    json_t *body; /* collects the entries, which are then not sent; may be NULL */
};

/* Adds the error of an expanded site at the line that the user wrote. */
static bool add_site_error(const struct upload_pass *pass, enum model_kind kind, struct str field,
                           struct str text)
{
    char path[PATH_MAX_BYTES];
    (void)snprintf(path, sizeof(path), "%ss[%zu]%s%.*s", model_kind_name(kind), pass->index,
                   field.len > 0 ? "." : "", STR_ARG(field));
    char *place = origins_translate(pass->origins, str_of(path));
    if (place == NULL)
        return false;
    model_problems_add(pass->problems, place, "%.*s", STR_ARG(text));
    free(place);
    return true;
}

/* Adds each error at the location where it can be fixed: the module source or the resource file. */
static void add_problems(const struct upload_pass *pass, const struct model_ref *ref,
                         const struct client_response *a)
{
    char label[MODEL_LABEL_SIZE];
    const json_t *problems = json_object_get(a->json, "errors");
    resource_path_label(ref, label);
    json_each (problem, problems) {
        struct str field = json_text_member(problem, "path");
        /* skip "routes[0]." */
        field = str_skip(field, str_index(field, '.', 0) + (str_contains(field, STR(".")) ? 1 : 0));
        const struct str text = json_text_member(problem, "error");
        if (!add_source_error(pass->problems, pass->source, text) &&
            !add_site_error(pass, ref->kind, field, text))
            model_problems_add(pass->problems, pass->path, "%s: %.*s%s%.*s", label, STR_ARG(field),
                               field.len > 0 ? ": " : "", STR_ARG(text));
    }
    if (json_array_size(problems) == 0)
        model_problems_add(pass->problems, pass->path, "%s: %.*s", label,
                           STR_ARG(json_text_member(a->json, "error")));
}

static void list_name(enum model_kind kind, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%ss", model_kind_name(kind));
}

/* Applies the lists in body. Takes ownership of it. */
static enum exit_status apply(struct dev_upload *u, json_t *body, const char *writer,
                              struct client_response *ret)
{
    const struct client_request request = {.method = "POST", .path = "/api/v1/apply", .body = body};
    json_put(body, "writer", json_string(writer));
    const enum exit_status status = api_call_send_compatible(u->client, &request, ret);
    json_decref(body);
    return status;
}

static enum exit_status write_one(struct dev_upload *u, enum model_kind kind, json_t *entry,
                                  const char *writer, struct client_response *ret)
{
    char name[NAME_SIZE];
    list_name(kind, name);
    return apply(u, json_pack("{s:[O]}", name, entry), writer, ret);
}

/* Takes note of what an apply changed, and prints its warnings. Returns the number of changes. */
static size_t note_changes(struct dev_upload *u, const struct client_response *response)
{
    const json_t *changes = json_object_get(json_object_get(response->json, "data"), "changes");
    json_each (one, changes) {
        enum model_kind kind = MODEL_ROUTE;
        if (!model_kind_parse(json_text_member(one, "resource"), &kind))
            continue;
        const struct model_ref ref = {
            .ns = model_kind_has_namespace(kind) ? json_text_member(one, "namespace") : STR(""),
            .collection = json_text_member(one, "collection"),
            .name = json_text_member(one, "name")};
        struct sent *s = find(u, kind, &ref);
        const bool is_deleted = str_eq(json_text_member(one, "action"), STR("delete"));
        if (s != NULL) {
            s->is_live = !is_deleted;
            s->has_changed = !is_deleted || s->before != NULL;
        }
    }
    api_call_print_warnings(json_object_get(response->json, "warnings"));
    return json_array_size(changes);
}

/* Uploads s->entry. */
static enum exit_status put(struct upload_pass *pass, struct sent *s)
{
    struct dev_upload *u = pass->u;
    struct client_response response = {0};
    const struct model_ref ref = resource_path_ref(s->entry, s->kind);
    const enum exit_status status = write_one(u, s->kind, s->entry, u->writer, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    s->is_live = response.status < 300;
    if (!s->is_live)
        add_problems(pass, &ref, &response);
    else
        (void)note_changes(u, &response);
    pass->sent += s->is_live ? 1 : 0;
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static void collect(json_t *body, enum model_kind kind, json_t *entry)
{
    char name[NAME_SIZE];
    list_name(kind, name);
    if (json_object_get(body, name) == NULL)
        json_put(body, name, json_array());
    json_push_shared(json_object_get(body, name), entry);
}

static enum exit_status send_entry(struct upload_pass *pass, enum model_kind kind, json_t *entry)
{
    const struct model_ref ref = resource_path_ref(entry, kind);
    struct sent *s = find(pass->u, kind, &ref);
    enum exit_status status = EXIT_STATUS_OK;
    const bool is_current = s != NULL && s->is_live && json_equal(s->entry, entry);
    /* Modules may have changed a document since. */
    if (pass->body != NULL && (!is_current || kind != MODEL_DOCUMENT))
        collect(pass->body, kind, entry);
    if (is_current)
        return EXIT_STATUS_OK;
    if (s == NULL) {
        status = save_original(pass->u, kind, entry);
        s = find(pass->u, kind, &ref);
    }
    if (status != EXIT_STATUS_OK || s == NULL)
        return status;
    (void)json_incref(entry);
    json_decref(s->entry);
    s->entry = entry;
    s->is_live = false;
    s->is_collected = pass->body != NULL;
    return s->is_collected ? EXIT_STATUS_OK : put(pass, s);
}

static enum exit_status send_list(struct upload_pass *pass, enum model_kind kind,
                                  const struct resource_file *f)
{
    char name[NAME_SIZE];
    size_t i = 0;
    json_t *given = NULL;
    enum exit_status status = EXIT_STATUS_OK;
    list_name(kind, name);
    json_array_foreach(json_object_get(f->lists, name), i, given)
    {
        json_t *entry = json_copy(given);
        pass->index = i;
        pass->source =
            kind == MODEL_MODULE ? json_string_value(json_array_get(f->sources, i)) : NULL;
        if (model_kind_has_namespace(kind) && json_object_get(entry, "namespace") == NULL &&
            pass->u->ns != NULL)
            json_put(entry, "namespace", json_string(pass->u->ns));
        if (status == EXIT_STATUS_OK)
            status = send_entry(pass, kind, entry);
        json_decref(entry);
    }
    return status;
}

/* A rejected module may be accepted once the route that lists its imports exists. So rejected
 * entries are retried as long as a pass makes progress. */
static enum exit_status send_each(struct dev_upload *u, const char *path,
                                  const struct resource_file *f, size_t *sent,
                                  struct model_problems *problems)
{
    enum exit_status status = EXIT_STATUS_OK;
    bool again = true;
    while (again) {
        struct model_problems found = {0};
        struct upload_pass pass = {.u = u, .path = path, .origins = f->origins, .problems = &found};
        for (size_t i = 0; i < ARRAY_LEN(ORDER) && status == EXIT_STATUS_OK; i++)
            status = send_list(&pass, ORDER[i], f);
        *sent += pass.sent;
        again = status == EXIT_STATUS_OK && found.n > 0 && pass.sent > 0;
        for (size_t i = 0; i < found.n && !again; i++)
            model_problems_add(problems, found.v[i].path, "%s", found.v[i].text);
        model_problems_finish(&found);
    }
    return status;
}

/* The name is the same in every session with this file and namespace. */
static void name_writer(struct dev_upload *u, const char *path)
{
    char *full = realpath(path, NULL);
    (void)snprintf(u->writer, sizeof(u->writer), "dev-%016" PRIx64,
                   hash_bytes(str_hash(str_of(u->ns)), str_of(full != NULL ? full : path)));
    free(full);
}

static enum exit_status send_all(struct dev_upload *u, const struct resource_file *f,
                                 struct client_response *ret)
{
    enum exit_status status = EXIT_STATUS_OK;
    struct upload_pass pass = {.u = u, .body = json_pack("{s:b}", "prune", 1)};
    for (size_t i = 0; i < ARRAY_LEN(ORDER) && status == EXIT_STATUS_OK; i++)
        status = send_list(&pass, ORDER[i], f);
    json_put(pass.body, HIDDEN_VALUES_KEY, hidden_fields_values_in(pass.body, f->variables));
    if (status == EXIT_STATUS_OK)
        status = apply(u, json_incref(pass.body), u->writer, ret);
    json_decref(pass.body);
    for (size_t i = 0; i < u->sent.n; i++) {
        struct sent *s = &u->sent.v[i];
        s->is_live =
            s->is_live || (s->is_collected && status == EXIT_STATUS_OK && ret->status < 300);
        s->is_collected = false;
    }
    return status;
}

enum exit_status dev_upload_send(struct dev_upload *u, const char *path,
                                 const struct resource_file *f, size_t *sent,
                                 struct model_problems *problems)
{
    struct client_response response = {0};
    if (u->writer[0] == '\0')
        name_writer(u, path);
    enum exit_status status = send_all(u, f, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    if (response.status < 300) {
        *sent += note_changes(u, &response);
    } else {
        const size_t before = problems->n;
        status = send_each(u, path, f, sent, problems);
        if (problems->n == before) {
            model_problems_add(problems, path, "what the file no longer has was not deleted: %.*s",
                               STR_ARG(json_text_member(response.json, "error")));
        }
    }
    client_response_finish(&response);
    return status;
}

bool dev_upload_has_changed(const struct dev_upload *u)
{
    for (size_t i = 0; i < u->sent.n; i++)
        if (u->sent.v[i].has_changed)
            return true;
    return false;
}

static enum exit_status undo(struct dev_upload *u, const struct sent *s)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct model_ref ref = resource_path_ref(s->entry, s->kind);
    const struct client_request delete = {.method = "DELETE"};
    resource_path_label(&ref, label);
    if (s->before != NULL && s->kind == MODEL_SECRET) {
        diag_note("%s not restored: secrets cannot be read back", label);
        return EXIT_STATUS_OK;
    }
    /* Another writer restores it, so that this file no longer owns it. */
    enum exit_status status = s->before == NULL
                                  ? api_call_resource(u->client, &delete, &ref, &response)
                                  : write_one(u, s->kind, s->before, "dev-undo", &response);
    if (status == EXIT_STATUS_OK && s->before != NULL)
        status = api_call_check(&response);
    if (status == EXIT_STATUS_OK)
        diag_note("%s %s", label, s->before == NULL ? "deleted" : "restored");
    client_response_finish(&response);
    return status;
}

enum exit_status dev_upload_undo(struct dev_upload *u)
{
    enum exit_status status = EXIT_STATUS_OK;
    for (size_t i = u->sent.n; i-- > 0;) {
        const enum exit_status one =
            u->sent.v[i].has_changed ? undo(u, &u->sent.v[i]) : EXIT_STATUS_OK;
        status = one != EXIT_STATUS_OK ? one : status;
    }
    return status;
}
