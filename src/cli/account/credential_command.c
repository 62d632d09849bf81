#include "cli/account/credential_command.h"

#include <stdlib.h>
#include <string.h>

#include "base/container.h"
#include "cli/client/api_call.h"
#include "cli/client/print.h"
#include "cli/term/diag.h"
#include "cli/term/password_input.h"
#include "codec/json/json.h"

enum { CALLER, GROUPS, EXPIRES, RATE_LIMIT, QUOTA, USER };

/* Request body fields, in the order of the options. */
static const char *const fields[] = {"caller", "groups", "expires", "rateLimit", "quota", "user"};

static const struct usage_option OPTIONS[] = {
    [CALLER] = {"--caller", NULL, "NAME", "caller name, passed to upstreams, modules and logs"},
    [GROUPS] = {"--groups", NULL, "LIST", "comma-separated groups of the caller"},
    [EXPIRES] = {"--expires", NULL, "TIME", "expiry date (2027-01-31) or lifetime (90d)"},
    [RATE_LIMIT] = {"--rate-limit", NULL, "NUMBER",
                    "requests per ratePeriod on routes with limitBy: caller"},
    [QUOTA] = {"--quota", NULL, "NAME=LIMIT", "the caller's own limit in a quota; repeatable"},
    [USER] = {"--user", NULL, "NAME",
              "create a basic auth user instead of an API key; prompts for the password"},
};

static const struct usage USAGE = {
    .program = "dgate-cli credential",
    .synopsis = "COLLECTION [OPTION]...",
    .summary = "create an API key or password for routes with an auth policy",
    .text = "COLLECTION is the collection that the policy names in auth.credentials. An API key is "
            "shown only once, because the server stores only its hash.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static json_t *split(struct str text)
{
    json_t *list = json_array();
    struct str item;
    while (str_next_item(&text, &item))
        (void)json_array_append_new(list, json_stringn(item.p, item.len));
    return list;
}

static enum exit_status add_quota(json_t *body, struct str text)
{
    const size_t equals = str_index(text, '=', 0);
    json_t *limit = equals < text.len ? json_text_parse(str_skip(text, equals + 1), NULL) : NULL;
    if (json_object_get(body, "quota") == NULL)
        (void)json_object_set_new(body, "quota", json_object());
    const bool ok = equals > 0 && json_is_number(limit) &&
                    json_object_setn(json_object_get(body, "quota"), text.p, equals, limit) == 0;
    json_decref(limit);
    return ok ? EXIT_STATUS_OK : diag_usage("--quota: expected NAME=LIMIT, such as plan=5000");
}

static enum exit_status set_field(json_t *body, const struct arguments *a, int option)
{
    uint64_t n = 0;
    json_t *value = NULL;
    if (option == QUOTA)
        return add_quota(body, str_of(a->value));
    if (option == RATE_LIMIT) {
        if (!arguments_number(a, option, 1, INT64_MAX, &n))
            return EXIT_STATUS_USAGE;
        value = json_integer((json_int_t)n);
    } else {
        value = option == GROUPS ? split(str_of(a->value)) : json_string(a->value);
    }
    return json_object_set_new(body, fields[option], value) == 0
               ? EXIT_STATUS_OK
               : diag_usage("%s: invalid UTF-8", OPTIONS[option].name);
}

static enum exit_status set_password(json_t *body)
{
    if (json_object_get(body, "user") == NULL)
        return EXIT_STATUS_OK;
    char *password = password_input_read("password");
    if (password == NULL)
        return EXIT_STATUS_USAGE;
    const bool is_utf8 = json_object_set_new(body, "password", json_string(password)) == 0;
    explicit_bzero(password, strlen(password));
    free(password);
    return is_utf8 ? EXIT_STATUS_OK : diag_usage("the password is not valid UTF-8");
}

static enum exit_status send(const struct global_options *g, struct client *c, const json_t *body)
{
    struct client_response response = {0};
    const struct client_request request = {
        .method = "POST", .path = "/api/v1/credential", .body = body};
    const enum exit_status status = api_call_send(c, &request, &response);
    const json_t *created = json_object_get(response.json, "data");
    const char *key = json_string_value(json_object_get(created, "key"));
    if (status == EXIT_STATUS_OK && key != NULL && !print_shows_all_fields(g->format))
        diag_note("API key (shown only once): %s", key);
    if (status == EXIT_STATUS_OK)
        print_value(g->format, created);
    client_response_finish(&response);
    return status;
}

static enum exit_status create(const struct global_options *g, json_t *body)
{
    struct target t = {0};
    enum exit_status status = target_resolve(g, &t);
    if (status == EXIT_STATUS_OK)
        status = target_confirm_change(&t, g);
    if (status == EXIT_STATUS_OK)
        status = set_password(body);
    if (status == EXIT_STATUS_OK) {
        struct client *c = client_create(&t, g->verbose);
        if (t.ns != NULL)
            (void)json_object_set_new(body, "namespace", json_string(t.ns));
        status = send(g, c, body);
        client_destroy(c);
    }
    target_finish(&t);
    return status;
}

static enum exit_status run(struct global_options *g, char **args)
{
    struct arguments a;
    int option = 0;
    enum exit_status status = EXIT_STATUS_OK;
    json_t *body = json_object();
    arguments_init(&a, &USAGE, args);
    a.common = &global_options_usage;
    while (status == EXIT_STATUS_OK && (option = global_options_next(g, &a)) >= 0)
        status = set_field(body, &a, option);
    const bool help_shown = global_options_print_info(option, &USAGE);
    if (status == EXIT_STATUS_OK)
        status = option == ARGUMENTS_BAD ? EXIT_STATUS_USAGE : command_check_operands(&a, 1);
    if (status == EXIT_STATUS_OK && !help_shown && a.operands.n == 0)
        status = diag_usage("missing collection; usage: dgate-cli credential COLLECTION");
    if (status == EXIT_STATUS_OK && !help_shown) {
        (void)json_object_set_new(body, "collection", json_string(a.operands.v[0]));
        status = create(g, body);
    }
    json_decref(body);
    arguments_finish(&a);
    return status;
}

const struct command credential_command = {.usage = &USAGE, .run = run};
