/* "dgate KIND edit": edits a resource in a text editor.
 * Opens the stored resource as YAML, and sends the edits back with If-Match. After an error the
 * user can edit again; otherwise the temporary file is kept. */
#include <stdlib.h>
#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/operations/aliases.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/merge_patch.h"
#include "core/codec/yaml/yaml_write.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/editor.h"
#include "programs/cli/term/field_text.h"
#include "programs/cli/term/terminal.h"
#include "programs/cli/term/value_file.h"

enum { TEXT_MAX = 64 * 1024 * 1024 };

struct edit {
    struct action_call *call;
    struct model_ref ref;
    char label[MODEL_LABEL_SIZE];
    json_t *stored; /* as returned by the server */
    json_t *shown;  /* in the editor */
    json_t *before; /* the same with the stored names */
    char *etag;
    struct editor editor;
};

static enum exit_status read_stored(struct edit *e)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const enum exit_status status = api_call_resource(e->call->client, &get, &e->ref, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    e->stored = json_incref(json_object_get(response.json, "data"));
    e->shown = print_humanize(e->call->kind, e->stored);
    e->before = aliases_resolve(e->call->kind, e->shown);
    e->etag = response.etag;
    response.etag = NULL;
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

/* Returns a copy with field names in their displayed spelling. */
static json_t *with_canonical_names(enum model_kind kind, json_t *given)
{
    json_t *object = json_object();
    json_each_member (key, value, given) {
        const struct fields_field *f = fields_find(kind, str_of(key), MODEL_FROM_API);
        const bool is_alias = f != NULL && (fields_is_alias(f, str_of(key)) ||
                                            fields_is_spelling(f->standard, str_of(key)));
        json_put_shared(object, f != NULL && !is_alias ? f->name : key, value);
    }
    return object;
}

/* Returns true if the kind needs a PUT: a merge patch cannot set a member of a JSON value to
 * null. */
static bool needs_put(enum model_kind kind)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++)
        if (table.v[i].type == FIELDS_JSON && field_text_is_settable(&table.v[i]))
            return true;
    return false;
}

/* Resets the fields that the user deleted and that a PUT would keep. */
static void reset_deleted(const struct edit *e, json_t *after)
{
    const struct fields_table table = fields_of(e->call->kind);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        const json_t *value = json_object_get(after, f->name);
        if ((f->flags & FIELDS_KEEP_IF_OMITTED) != 0 && (value == NULL || json_is_null(value)) &&
            json_object_get(e->before, f->name) != NULL &&
            (value != NULL || fields_key_in(e->call->kind, after, f) == NULL))
            json_put(after, f->name, fields_reset_value(f));
    }
}

static enum exit_status send(const struct edit *e, json_t *after, const json_t *patch)
{
    reset_deleted(e, after);
    struct client_response response = {0};
    const bool use_put = needs_put(e->call->kind);
    const json_t *body = use_put ? after : patch;
    if (e->call->kind == MODEL_DOCUMENT && (body = json_object_get(after, "data")) == NULL)
        return diag_usage("missing data field");
    const struct client_request request = {.method = use_put ? "PUT" : "PATCH",
                                           .body = body,
                                           .if_match = e->etag,
                                           .dry_run = e->call->dry_run};
    const enum exit_status status =
        api_call_resource(e->call->client, &request, &e->ref, &response);
    if (status == EXIT_STATUS_OK)
        action_note_done(e->call, e->label, "changed");
    client_response_finish(&response);
    return status;
}

/* Validates and sends the edited text. Returns EXIT_STATUS_USAGE if editing again can fix it. */
static enum exit_status apply(const struct edit *e, struct str text)
{
    struct err why = {0};
    json_t *given = value_file_parse_exact(text, &why);
    if (!json_is_object(given)) {
        json_decref(given);
        return diag_usage("%s",
                          why.msg[0] != '\0' ? why.msg : "expected the fields of one resource");
    }
    json_t *resolved = aliases_resolve(e->call->kind, given);
    json_t *after = with_canonical_names(e->call->kind, resolved);
    json_decref(resolved);
    json_t *patch = merge_patch_diff(e->before, after);
    enum exit_status status = EXIT_STATUS_OK;
    if (json_object_size(patch) == 0)
        diag_note("nothing was changed");
    else
        status = send(e, after, patch);
    json_decref(given);
    json_decref(after);
    json_decref(patch);
    return status == EXIT_STATUS_FAILED ? EXIT_STATUS_USAGE : status;
}

static enum exit_status edit(const struct edit *e, struct buf *text)
{
    enum exit_status status = editor_run(&e->editor, text);
    while (status == EXIT_STATUS_OK) {
        status = apply(e, buf_str(text));
        if (status == EXIT_STATUS_OK)
            break;
        if (status == EXIT_STATUS_USAGE && terminal_can_prompt() &&
            terminal_confirm("Edit again? [y/N] ")) {
            status = editor_run(&e->editor, text);
            continue;
        }
        diag_hint("your edits are saved in %s", e->editor.path);
        return status == EXIT_STATUS_USAGE ? EXIT_STATUS_FAILED : status;
    }
    editor_remove_file(&e->editor);
    return status;
}

static enum exit_status run(struct action_call *call)
{
    struct edit e = {.call = call, .ref = action_ref(call)};
    struct buf text;
    enum exit_status status = read_stored(&e);
    if (status != EXIT_STATUS_OK)
        return status;
    e.ref.ns = json_text_member(e.stored, "namespace");
    model_ref_label(&e.ref, e.label);
    buf_init(&text, TEXT_MAX);
    status = yaml_write(&text, e.shown) ? editor_open(&e.editor, model_kind_name(call->kind))
                                        : diag_usage("%s is too large to edit", e.label);
    if (status == EXIT_STATUS_OK)
        status = edit(&e, &text);
    editor_finish(&e.editor);
    buf_finish(&text);
    json_decref(e.stored);
    json_decref(e.shown);
    json_decref(e.before);
    free(e.etag);
    return status;
}

const struct action edit_action = {
    .name = "edit",
    .summary = "edit a resource in your editor",
    .text = "Opens the resource as YAML in $VISUAL, $EDITOR or vi. Saving fails if the resource "
            "was modified concurrently.",
    .flags = ACTION_NAME | ACTION_MUTATES | ACTION_DRY_RUN,
    .run = run,
};
