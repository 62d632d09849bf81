#include "programs/cli/apply/plan_effects.h"

#include <string.h>
#include <unistd.h>

#include "config/file/json_file.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/text_encoding.h"
#include "core/codec/url.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/apply/plan_text.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum { REQUESTS_MAX = 64 * 1024 * 1024, LINE_MAX_BYTES = 64 * 1024, HTTP_OK = 200 };

void plan_effects_init(struct plan_effects *p)
{
    *p = (struct plan_effects){.input = json_pack("{s:[], s:{}}", "requests", "variables")};
}

void plan_effects_finish(struct plan_effects *p)
{
    json_decref(p->input);
    json_decref(p->result);
}

static enum exit_status read_requests(json_t *input, const char *path)
{
    struct buf text;
    struct err e = {0};
    buf_init(&text, REQUESTS_MAX);
    if (file_read(path, &text, &e) == ERR_OK && str_contains(buf_str(&text), STR("\0")))
        (void)err_set(&e, ERR_INVALID, "is not UTF-8 text; if it is compressed, unpack it");
    const bool ok = e.code == ERR_OK;
    json_t *file = json_pack("{s:o, s:o}", "name", json_text_string(str_of(path)), "text",
                             json_text_string(text_encoding_strip_bom(buf_str(&text))));
    json_push(json_ensure_array(input, "requests"), file);
    buf_finish(&text);
    return ok ? EXIT_STATUS_OK : diag_usage("--requests %s: %s", path, e.msg);
}

enum exit_status plan_effects_read_option(json_t *input, enum plan_effects_option option,
                                          const char *value)
{
    if (option == PLAN_EFFECTS_REQUESTS)
        return read_requests(input, value);
    if (strcmp(value, "guard") != 0 && strcmp(value, "change") != 0)
        return diag_usage("--fail-on is \"%s\" (allowed: guard, change)", value);
    json_put(input, "failOn", json_string(value));
    return EXIT_STATUS_OK;
}

/* Returns a result without requests. left_out is NULL if there was nothing to compare. */
static json_t *empty_result(const char *left_out)
{
    return json_pack("{s:{s:b, s:i, s:i, s:[], s:[s*]}, s:[o*]}", "effects", "complete",
                     left_out == NULL, "requests", 0, "guardsLost", 0, "changes", "notCompared",
                     left_out, "lines",
                     left_out != NULL ? json_sprintf("Not compared: %s", left_out) : NULL);
}

/* former has the hidden values of the old side; it may be NULL. */
static json_t *compare(json_t *input, json_t *former)
{
    json_t *secrets = hidden_values_of(json_object_get(input, "variables"));
    (void)json_array_extend(secrets, former);
    json_put(input, "secrets", secrets);
    const int in = json_file_create(input);
    const int out = json_file_create(NULL);
    const char *args[] = {NULL, "--plan", NULL};
    const bool ok =
        in >= 0 && out >= 0 && sibling_run_with(SIBLING_RUNTIME, args, in, out) == EXIT_STATUS_OK;
    json_t *result = ok ? json_file_read(out) : NULL;
    (void)close(in);
    (void)close(out);
    return result != NULL ? result : empty_result("all requests, because dgate-runtime failed");
}

static json_t *fetch_export(struct client *c, const char *ns)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, LINE_MAX_BYTES);
    const bool fits =
        buf_add(&path, STR("/api/v1/export?namespace=")) && url_encode(&path, str_of(ns));
    const struct client_request get = {
        .method = "GET", .path = buf_cstr(&path), .prefer = "hidden-values"};
    const bool ok =
        fits && client_send(c, &get, &response) == EXIT_STATUS_OK && response.status == HTTP_OK;
    json_t *resources = ok ? json_incref(response.json) : NULL;
    client_response_finish(&response);
    buf_finish(&path);
    return resources;
}

static bool has_placeholder(const json_t *lists)
{
    json_each_member (name, list, lists) {
        enum model_kind kind = MODEL_ROUTE;
        if (!model_kind_parse(str_slice(str_of(name), 0, strlen(name) - 1), &kind))
            continue;
        json_each (entry, list) {
            if (hidden_input_has_placeholder(kind, entry))
                return true;
        }
    }
    return false;
}

static json_t *compare_with_server(json_t *input, struct client *c, const char *ns, json_t *plan)
{
    json_t *resources = fetch_export(c, "*");
    if (resources == NULL && ns != NULL)
        resources = fetch_export(c, ns);
    if (resources == NULL)
        return empty_result("all requests, because the server's resources cannot be exported");
    if (has_placeholder(resources)) {
        json_decref(resources);
        return empty_result(
            "all requests, because the server's hidden fields need the role editor");
    }
    (void)json_object_update_new(input,
                                 json_pack("{s:o, s:s*, s:O*}", "exported", resources, "namespace",
                                           ns, "changes", json_object_get(plan, "changes")));
    return compare(input, json_object_get(resources, HIDDEN_VALUES_KEY));
}

void plan_effects_of_apply(struct plan_effects *p, struct client *c, const char *ns, json_t *plan)
{
    p->result =
        plan_text_count(plan) > 0 ? compare_with_server(p->input, c, ns, plan) : empty_result(NULL);
    json_put_shared(plan, "effects", json_object_get(p->result, "effects"));
}

static void print_report(const json_t *lines)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    json_each (item, lines) {
        const struct str text = json_text_str(item);
        buf_clear(&line);
        if (buf_add(&line, text))
            plan_text_print_line(str_starts(text, STR("!")) ? TERMINAL_RED : TERMINAL_PLAIN, 0,
                                 &line);
    }
    buf_finish(&line);
    (void)fflush(stdout);
}

static const char *failure_of(const json_t *effects, struct str fail_on)
{
    if (json_get_int(effects, "guardsLost") > 0)
        return "a guard is lost";
    if (!json_get_bool(effects, "complete"))
        return "the comparison is incomplete";
    if (!str_eq(fail_on, STR("change")))
        return NULL;
    if (json_array_size(json_object_get(effects, "changes")) > 0)
        return "requests change";
    if (json_array_size(json_object_get(effects, "notCompared")) > 0)
        return "a change was not compared";
    return NULL;
}

enum exit_status plan_effects_conclude(const struct plan_effects *p, bool is_text)
{
    const struct str fail_on = json_text_member(p->input, "failOn");
    const struct str usage_error = json_text_member(p->result, "usageError");
    if (usage_error.len > 0)
        return diag_usage("%.*s", STR_ARG(usage_error));
    if (is_text)
        print_report(json_object_get(p->result, "lines"));
    const char *failure = failure_of(json_object_get(p->result, "effects"), fail_on);
    if (fail_on.len == 0 || failure == NULL)
        return EXIT_STATUS_OK;
    diag_error("%s (--fail-on %.*s)", failure, STR_ARG(fail_on));
    return EXIT_STATUS_FAILED;
}

enum exit_status plan_effects_of_reload(struct plan_effects *p, const struct global_options *g)
{
    const bool is_text = g->format != GLOBAL_OPTIONS_JSON && g->format != GLOBAL_OPTIONS_YAML;
    const json_t *before = json_object_get(json_object_get(p->input, "before"), "config");
    p->result = compare(p->input, json_object_get(before, HIDDEN_VALUES_KEY));
    json_t *plan = json_object_get(p->result, "plan");
    if (json_object_get(p->result, "usageError") != NULL)
        return plan_effects_conclude(p, false);
    if (plan == NULL) {
        const char *error = json_get_string(p->result, "error");
        diag_error("%s", error != NULL ? error : "cannot compare the files");
        return EXIT_STATUS_FAILED;
    }
    plan_credentials_hide(plan, json_object_get(p->input, "variables"));
    json_put_shared(plan, "effects", json_object_get(p->result, "effects"));
    if (is_text)
        plan_text_print(plan);
    else
        print_value(g->format, plan);
    return plan_effects_conclude(p, is_text);
}
