#include "programs/cli/resource/resource_input.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/file_text.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/resource/field_values.h"
#include "programs/cli/resource/tag_filter.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/field_text.h"
#include "programs/cli/term/password_input.h"
#include "programs/cli/term/terminal.h"
#include "programs/cli/term/value_file.h"

enum { COLLECTION, FILE_OPTION, ALL, DRY_RUN, TAG, SELECTOR, TRIM };

/* Options that have a short form or are not fields. "--FIELD VALUE" needs no table. */
static const struct usage_option OPTIONS[] = {
    [COLLECTION] = {"--collection", "-c", "NAME", "collection of the documents"},
    [FILE_OPTION] = {"--file", "-f", "FILE", "source of a module, or the whole resource"},
    [ALL] = {"--all", NULL, NULL, "all documents of the collection"},
    [DRY_RUN] = {"--dry-run", NULL, NULL, "validate only"},
    [TAG] = {"--tag", "-l", "TAG", "required tag"},
    [SELECTOR] = {"--selector", NULL, "TAG", "same as --tag"},
    [TRIM] = {"--trim", NULL, NULL, "remove the final newline of a secret"},
};

struct parser {
    enum model_kind kind;
    unsigned flags;
    bool trims;
    struct global_options *globals;
    struct resource_input *in;
    struct arguments arguments;
    struct str keys[FIELDS_COUNT_MAX]; /* the last spelling used for each field */
};

/* Rejects a field that is given under both its stored and its standard name. */
static enum exit_status check_key(struct parser *r, struct str key)
{
    const struct fields_field *f = fields_find(r->kind, key, MODEL_FROM_API);
    if (f == NULL || f->standard == NULL)
        return EXIT_STATUS_OK;
    struct str *before = &r->keys[f - fields_of(r->kind).v];
    if (before->len > 0 &&
        fields_is_spelling(f->standard, *before) != fields_is_spelling(f->standard, key))
        return diag_usage("%.*s is given twice, also as %.*s", STR_ARG(key), STR_ARG(*before));
    *before = key;
    return EXIT_STATUS_OK;
}

/* "--stripPath" is the same as "--stripPath true". */
static enum exit_status parse_field(struct parser *r)
{
    struct arguments *a = &r->arguments;
    const char *value = a->value;
    const char *next = *a->rest;
    const bool is_bool = field_values_is_bool(r->kind, a->other);
    const bool next_is_value =
        next != NULL && (!is_bool || strcmp(next, "true") == 0 || strcmp(next, "false") == 0);
    if (value == NULL && next_is_value)
        value = *a->rest++;
    if (value == NULL && is_bool)
        value = "true";
    if (value == NULL)
        return diag_usage("--%.*s requires a value", STR_ARG(a->other));
    const enum exit_status status = check_key(r, a->other);
    if (status != EXIT_STATUS_OK)
        return status;
    return field_values_set(r->in->fields, r->kind, a->other, str_of(value));
}

/* Reads a whole resource from a file. Fields given earlier take precedence. */
static enum exit_status read_resource_file(struct parser *r, const char *path)
{
    struct err e = {0};
    json_t *value = value_file_read_with(path, value_file_parse_exact, &e);
    enum exit_status status = EXIT_STATUS_OK;
    if (value == NULL) {
        status = diag_usage("%s", e.msg);
    } else if (!json_is_object(value)) {
        status = diag_usage("%s: expected the fields of one %s", path, model_kind_name(r->kind));
    } else {
        (void)json_object_update_missing(r->in->fields, value);
    }
    json_decref(value);
    return status;
}

static enum exit_status parse_tags(struct parser *r, const char *value)
{
    if (r->kind == MODEL_DOCUMENT)
        return diag_usage("documents have no tags");
    if ((r->flags & ACTION_TAGS) == 0)
        return diag_usage("--tag is only valid for list; set a resource's tags with --tags");
    return tag_filter_add(r->in->tags, str_of(value))
               ? EXIT_STATUS_OK
               : diag_usage("--tag must be TAG, !TAG, KEY=VALUE or KEY!=VALUE");
}

static enum exit_status parse_option(struct parser *r, int option)
{
    const enum model_kind kind = r->kind;
    const char *value = r->arguments.value;
    switch (option) {
    case ARGUMENTS_OTHER:
        return parse_field(r);
    case COLLECTION:
        return field_values_set(r->in->fields, kind, STR("collection"), str_of(value));
    case FILE_OPTION:
        if ((r->flags & ACTION_FILE) == 0)
            return diag_usage("--file is only valid for create and patch");
        r->in->source_file = kind == MODEL_MODULE ? value : NULL;
        return kind == MODEL_MODULE ? field_values_read(r->in->fields, kind, STR("payload"), value)
                                    : read_resource_file(r, value);
    case DRY_RUN:
        if ((r->flags & ACTION_DRY_RUN) == 0)
            return diag_usage("--dry-run is only valid for create, patch, edit and delete");
        r->in->dry_run = true;
        return EXIT_STATUS_OK;
    case TRIM:
        if ((r->flags & ACTION_FILE) == 0 || kind != MODEL_SECRET)
            return diag_usage("--trim is only valid for secret create and secret patch");
        r->trims = true;
        return EXIT_STATUS_OK;
    case TAG:
    case SELECTOR:
        return parse_tags(r, value);
    default:
        if ((r->flags & ACTION_ALL) == 0 || kind != MODEL_DOCUMENT)
            return diag_usage("--all is only valid for document delete");
        r->in->all = true;
        return EXIT_STATUS_OK;
    }
}

static enum exit_status parse_operands(struct parser *r)
{
    const enum model_kind kind = r->kind;
    const char *name = NULL;
    enum exit_status status = EXIT_STATUS_OK;
    for (size_t i = 0; i < r->arguments.operands.n && status == EXIT_STATUS_OK; i++) {
        const char *text = r->arguments.operands.v[i];
        if (strchr(text, '=') != NULL) {
            status = check_key(r, (struct str){text, strcspn(text, ":@=")});
            if (status == EXIT_STATUS_OK)
                status = field_values_parse(r->in->fields, kind, text);
        } else if ((r->flags & ACTION_NAME) == 0) {
            status = diag_usage("%s: expected FIELD=VALUE", text);
        } else if (name != NULL) {
            status = diag_usage("expected one %s name, got %s and %s", model_kind_name(kind), name,
                                text);
        } else {
            name = text;
            status = field_values_set(r->in->fields, kind, str_of(resource_path_name_field(kind)),
                                      str_of(name));
        }
    }
    return status;
}

/* -n and the context's namespace act like namespace=. Without any, the server's default applies. */
static enum exit_status apply_namespace(struct parser *r)
{
    const char *ns = r->in->target.ns;
    const struct str given = json_text_member(r->in->fields, "namespace");
    if (ns == NULL || !model_kind_has_namespace(r->kind))
        return EXIT_STATUS_OK;
    if (given.len == 0)
        return field_values_set(r->in->fields, r->kind, STR("namespace"), str_of(ns));
    if (r->globals->ns != NULL && !str_eq(given, str_of(ns)))
        return diag_usage("conflicting namespaces: %.*s and %s", STR_ARG(given), ns);
    return EXIT_STATUS_OK;
}

/* Unless the action takes fields, allows only those that identify the resource. */
static enum exit_status check_identity(const struct parser *r)
{
    if ((r->flags & ACTION_FIELDS) != 0)
        return EXIT_STATUS_OK;
    json_each_member (key, value, r->in->fields) {
        const struct fields_field *f = fields_find(r->kind, str_of(key), MODEL_FROM_API);
        if (f == NULL || !field_text_is_identity(f))
            return diag_usage("unused keys found - %s", key);
    }
    return EXIT_STATUS_OK;
}

static enum exit_status check_name(const struct parser *r)
{
    const enum model_kind kind = r->kind;
    const struct model_ref ref = resource_path_ref(r->in->fields, kind);
    const bool takes_name = (r->flags & ACTION_NAME) != 0;
    const bool needs_name = takes_name && !r->in->all && (r->flags & ACTION_FIELDS) == 0;
    if (needs_name && ref.name.len == 0)
        return diag_usage("missing %s of the %s", resource_path_name_field(kind),
                          model_kind_name(kind));
    if (!takes_name && ref.name.len > 0)
        return diag_usage("unused keys found - %s", resource_path_name_field(kind));
    if (r->in->all && ref.name.len > 0)
        return diag_usage("--all cannot be used with an id (%.*s)", STR_ARG(ref.name));
    if (kind == MODEL_DOCUMENT && ref.collection.len == 0)
        return diag_usage("missing collection; use --collection NAME");
    return EXIT_STATUS_OK;
}

/* Prompts for a new user's password, which should not appear on the command line. */
static enum exit_status prompt_password(struct parser *r)
{
    if (r->kind != MODEL_USER || (r->flags & ACTION_REQUIRED) == 0 || !terminal_can_prompt() ||
        json_object_get(r->in->fields, "password") != NULL)
        return EXIT_STATUS_OK;
    char *password = password_input_read("password");
    if (password == NULL)
        return EXIT_STATUS_USAGE;
    const enum exit_status status =
        field_values_set(r->in->fields, r->kind, STR("password"), str_of(password));
    free(password);
    return status;
}

/* A secret is never shown again, so a stray newline is hard to find. Text of several lines, such as
 * PEM, usually ends with one. */
static void check_newline(const struct parser *r)
{
    const struct str data = json_text_member(r->in->fields, "data");
    const struct str trimmed = file_text_without_newline(data);
    if (r->kind != MODEL_SECRET || trimmed.len == data.len)
        return;
    if (r->trims)
        json_put_str(r->in->fields, "data", trimmed);
    else if (!str_contains(trimmed, STR("\n")))
        diag_note("warning: the secret ends with a newline, which is part of its value; --trim "
                  "removes it");
}

static enum exit_status complete(struct parser *r)
{
    enum exit_status status = target_resolve(r->globals, &r->in->target);
    if (status == EXIT_STATUS_OK)
        status = parse_operands(r);
    if (status == EXIT_STATUS_OK)
        status = apply_namespace(r);
    if (status == EXIT_STATUS_OK)
        status = check_identity(r);
    if (status == EXIT_STATUS_OK)
        status = check_name(r);
    if (status == EXIT_STATUS_OK)
        status = prompt_password(r);
    if (status == EXIT_STATUS_OK && (r->flags & ACTION_REQUIRED) != 0)
        status = field_values_check(r->in->fields, r->kind);
    if (status == EXIT_STATUS_OK)
        check_newline(r);
    return status;
}

enum exit_status resource_input_read(struct resource_input *ret, const struct action *a,
                                     struct global_options *g, enum model_kind kind,
                                     const struct usage *usage, char **args)
{
    struct parser r = {.kind = kind, .flags = a->flags, .globals = g, .in = ret};
    const struct usage accepted = {
        .program = usage->program, .options = OPTIONS, .option_count = ARRAY_LEN(OPTIONS)};
    int option = ARGUMENTS_END;
    enum exit_status status = EXIT_STATUS_OK;
    *ret = (struct resource_input){.fields = json_object(), .tags = json_array()};
    arguments_init(&r.arguments, &accepted, args);
    r.arguments.common = &global_options_usage;
    r.arguments.allow_unknown = true;
    while (status == EXIT_STATUS_OK &&
           ((option = global_options_next(g, &r.arguments)) >= 0 || option == ARGUMENTS_OTHER))
        status = parse_option(&r, option);
    ret->help_shown = global_options_print_info(option, usage);
    if (status == EXIT_STATUS_OK && !ret->help_shown)
        status = option == ARGUMENTS_END ? complete(&r) : EXIT_STATUS_USAGE;
    arguments_finish(&r.arguments);
    return status;
}

void resource_input_finish(struct resource_input *in)
{
    json_decref(in->fields);
    json_decref(in->tags);
    target_finish(&in->target);
    in->fields = in->tags = NULL;
}
