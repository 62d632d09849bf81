#include "cli/dev/dev_upload.h"

#include <stdlib.h>
#include <string.h>

#include "base/container.h"
#include "base/mem.h"
#include "cli/client/api_call.h"
#include "cli/client/resource_path.h"
#include "cli/term/diag.h"
#include "codec/json/json.h"

enum { PATH_MAX_BYTES = 8192, NAME_SIZE = 32 };

/* A resource that was sent. */
struct sent {
    enum model_kind kind;
    json_t *entry;  /* as last sent */
    json_t *before; /* the original resource; NULL: there was none */
    char *revision; /* ETag of the original; NULL: none */
    bool is_live;   /* the server accepted the entry */
    bool has_changed;
};

struct dev_upload {
    struct client *client;
    const char *ns;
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
        free(u->sent.v[i].revision);
    }
    vec_finish(&u->sent);
    free(u);
}

static bool is_same(const struct model_ref *a, const struct model_ref *b)
{
    return str_eq(a->name, b->name) && str_eq(a->ns, b->ns) && str_eq(a->collection, b->collection);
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
        .revision = response.etag,
    };
    response.etag = NULL;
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
    const char *path;   /* of the resource file */
    const char *source; /* the module's source file; NULL: none */
    size_t sent;
    struct model_problems *problems;
};

/* Adds each error at the location where it can be fixed: the module source or the resource file. */
static void add_problems(const struct upload_pass *pass, const struct model_ref *ref,
                         const struct client_response *a)
{
    char label[MODEL_LABEL_SIZE];
    size_t i = 0;
    const json_t *problem = NULL;
    const json_t *problems = json_object_get(a->json, "errors");
    resource_path_label(ref, label);
    json_array_foreach(problems, i, problem)
    {
        const struct str field = json_text_str(json_object_get(problem, "path"));
        const struct str text = json_text_str(json_object_get(problem, "error"));
        if (!add_source_error(pass->problems, pass->source, text))
            model_problems_add(pass->problems, pass->path, "%s: %.*s%s%.*s", label, STR_ARG(field),
                               field.len > 0 ? ": " : "", STR_ARG(text));
    }
    if (json_array_size(problems) == 0)
        model_problems_add(pass->problems, pass->path, "%s: %.*s", label,
                           STR_ARG(json_text_str(json_object_get(a->json, "error"))));
}

/* Uploads s->entry. */
static enum exit_status put(struct upload_pass *pass, struct sent *s)
{
    struct client_response response = {0};
    struct buf location;
    const struct model_ref list = {.kind = s->kind};
    const struct model_ref ref = resource_path_ref(s->entry, s->kind);
    buf_init(&location, PATH_MAX_BYTES);
    const bool ok = resource_path_write(&location, &list);
    const struct client_request request = {
        .method = "PUT", .path = buf_cstr(&location), .body = s->entry};
    const enum exit_status status =
        ok ? client_send(pass->u->client, &request, &response) : EXIT_STATUS_USAGE;
    buf_finish(&location);
    if (status != EXIT_STATUS_OK)
        return status;
    s->is_live = response.status < 300;
    if (!s->is_live)
        add_problems(pass, &ref, &response);
    else if (s->revision == NULL || response.etag == NULL ||
             strcmp(s->revision, response.etag) != 0)
        s->has_changed = true;
    pass->sent += s->is_live ? 1 : 0;
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status send_entry(struct upload_pass *pass, enum model_kind kind, json_t *entry)
{
    const struct model_ref ref = resource_path_ref(entry, kind);
    struct sent *s = find(pass->u, kind, &ref);
    enum exit_status status = EXIT_STATUS_OK;
    if (s != NULL && s->is_live && json_equal(s->entry, entry))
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
    return put(pass, s);
}

static enum exit_status send_list(struct upload_pass *pass, enum model_kind kind,
                                  const struct resource_file *f)
{
    char name[NAME_SIZE];
    size_t i = 0;
    json_t *given = NULL;
    enum exit_status status = EXIT_STATUS_OK;
    (void)snprintf(name, sizeof(name), "%ss", model_kind_name(kind));
    json_array_foreach(json_object_get(f->lists, name), i, given)
    {
        json_t *entry = json_copy(given);
        pass->source =
            kind == MODEL_MODULE ? json_string_value(json_array_get(f->sources, i)) : NULL;
        if (model_kind_has_namespace(kind) && json_object_get(entry, "namespace") == NULL &&
            pass->u->ns != NULL)
            (void)json_object_set_new(entry, "namespace", json_string(pass->u->ns));
        if (status == EXIT_STATUS_OK)
            status = send_entry(pass, kind, entry);
        json_decref(entry);
    }
    return status;
}

/* A rejected module may be accepted once the route that lists its imports exists. So rejected
 * entries are retried as long as a pass makes progress. */
enum exit_status dev_upload_send(struct dev_upload *u, const char *path,
                                 const struct resource_file *f, size_t *sent,
                                 struct model_problems *problems)
{
    enum exit_status status = EXIT_STATUS_OK;
    bool again = true;
    while (again) {
        struct model_problems found = {0};
        struct upload_pass pass = {.u = u, .path = path, .problems = &found};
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
    const struct model_ref list = {.kind = s->kind};
    const struct model_ref ref = resource_path_ref(s->entry, s->kind);
    const struct client_request delete = {.method = "DELETE"};
    const struct client_request put = {.method = "PUT", .body = s->before};
    resource_path_label(&ref, label);
    if (s->before != NULL && s->kind == MODEL_SECRET) {
        diag_note("%s not restored: secrets cannot be read back", label);
        return EXIT_STATUS_OK;
    }
    const enum exit_status status = s->before == NULL
                                        ? api_call_resource(u->client, &delete, &ref, &response)
                                        : api_call_resource(u->client, &put, &list, &response);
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
