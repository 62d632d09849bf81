#include "programs/cli/apply/apply_watch.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/model/operations/hidden_fields.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/watch_guards.h"
#include "programs/cli/apply/watch_traffic.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/interrupt.h"

enum { REVERTED = 7, TOO_LITTLE_TRAFFIC = 8, NOT_REVERTED = 9 };

/* The baseline and each poll take this part of the duration, within their bounds. */
enum { BASELINE_PART = 12, BASELINE_MAX_S = 10, POLL_PART = 60, POLL_MAX_S = 3 };

struct apply_watch {
    struct client *client;
    const json_t *changes;
    json_t *former; /* watch_guards_read() before the change */
    struct watch_traffic *traffic;
    int64_t duration_ns;
    bool always_reverts;
    long long revision;
};

enum exit_status apply_watch_parse(const char *text, int64_t *ret_ns)
{
    if (model_duration_parse(str_of(text), ret_ns) && *ret_ns >= NS_PER_S && *ret_ns <= NS_PER_DAY)
        return EXIT_STATUS_OK;
    return diag_usage("--watch: expected a duration from 1s to 24h, such as 2m, not %s", text);
}

enum exit_status apply_watch_parse_revert(const char *text, enum apply_watch_revert *ret)
{
    if (strcmp(text, "safe") != 0 && strcmp(text, "always") != 0)
        return diag_usage("--revert is \"%s\" (allowed: safe, always)", text);
    *ret = strcmp(text, "safe") == 0 ? APPLY_WATCH_SAFE : APPLY_WATCH_ALWAYS;
    return EXIT_STATUS_OK;
}

static unsigned seconds_of(const struct apply_watch *w, unsigned part, unsigned max)
{
    const unsigned seconds = (unsigned)(w->duration_ns / NS_PER_S) / part;
    if (seconds > max)
        return max;
    return seconds > 0 ? seconds : 1;
}

enum exit_status apply_watch_begin(struct client *c, const json_t *plan,
                                   struct apply_watch_options options, struct apply_watch **ret)
{
    if (options.duration_ns == 0)
        return EXIT_STATUS_OK;
    struct apply_watch *w = mem_alloc(sizeof(*w));
    *w = (struct apply_watch){.client = c,
                              .changes = json_object_get(plan, "changes"),
                              .duration_ns = options.duration_ns,
                              .always_reverts = options.revert == APPLY_WATCH_ALWAYS};
    *ret = w;
    w->traffic = watch_traffic_create(c, w->changes);
    w->former = watch_guards_read(c, w->changes);
    const unsigned seconds = seconds_of(w, BASELINE_PART, BASELINE_MAX_S);
    diag_note("measuring the traffic for %us before the change", seconds);
    const enum exit_status status = watch_traffic_baseline(w->traffic, seconds);
    if (status != EXIT_STATUS_OK)
        diag_error("--watch cannot read the statistics; nothing was changed");
    return status;
}

/* --- reverting --- */

static enum exit_status leave(const struct apply_watch *w, int status, const char *why)
{
    diag_error("revision %lld was not reverted: %s", w->revision, why);
    diag_hint("to undo it, run dgate revert %lld", w->revision);
    return (enum exit_status)status;
}

static bool replaces_secret(const json_t *change)
{
    json_t *fields = json_object_get(change, "fields");
    if (str_eq(json_text_member(change, "resource"), STR("secret")))
        return fields != NULL;
    char *text = json_dumps(fields, JSON_COMPACT);
    const bool replaces = str_contains(str_of(text), STR(HIDDEN_FIELDS_CHANGED));
    free(text);
    return replaces;
}

/* Unlike "dgate revert", it is unattended, so a secret keeps its new value. */
static json_t *revert_request(const struct apply_watch *w)
{
    json_t *body = json_pack("{s:I}", "undo", w->revision);
    json_each (change, w->changes) {
        if (replaces_secret(change))
            json_put_string(body, "secrets", "auto");
    }
    return body;
}

static enum exit_status apply_revert(const struct apply_watch *w, const json_t *plan)
{
    struct client_response response = {0};
    json_t *body = revert_request(w);
    json_put_shared(body, "plan", json_object_get(plan, "plan"));
    const enum exit_status status =
        api_call_plan(w->client, "/api/v1/rollback", NULL, body, NULL, &response);
    json_decref(body);
    if (status != EXIT_STATUS_OK)
        return leave(w, NOT_REVERTED, "the server did not confirm it; see dgate history");
    const json_t *done = json_object_get(response.json, "data");
    diag_note("reverted revision %lld: revision %lld", w->revision,
              (long long)json_get_int(done, "revision"));
    client_response_finish(&response);
    return (enum exit_status)REVERTED;
}

/* Fails if the revert may remove a guard. */
static enum err_code check_guards(const struct apply_watch *w, const json_t *response,
                                  struct err *e)
{
    if (watch_guards_check(w->client, w->changes, w->former, e) != ERR_OK)
        return e->code;
    const json_t *plan = json_object_get(response, "data");
    if (json_array_size(json_object_get(plan, "changes")) > 0 &&
        !json_is_false(json_object_get(plan, "hasGuardGap")))
        return err_set(e, ERR_INVALID, "that would open a guard gap");
    if (watch_traffic_rejects_more(w->traffic))
        return err_set(e, ERR_INVALID, "401, 403 or 429 rose too, which may be a new guard");
    return ERR_OK;
}

/* The server rejects the plan if one of its resources has changed since. */
static enum exit_status revert(const struct apply_watch *w)
{
    struct client_response response = {0};
    struct err guard = {0};
    json_t *body = revert_request(w);
    const bool keeps_secrets = json_object_get(body, "secrets") != NULL;
    json_put_bool(body, "onlyPlan", true);
    enum exit_status status =
        api_call_plan(w->client, "/api/v1/rollback", NULL, body, NULL, &response);
    json_decref(body);
    if (status != EXIT_STATUS_OK) {
        diag_error("revision %lld was not reverted; see dgate history", w->revision);
        if (keeps_secrets)
            diag_hint("to undo it, run dgate revert %lld --secrets keep|restore", w->revision);
        return (enum exit_status)NOT_REVERTED;
    }
    const json_t *changes = json_object_get(json_object_get(response.json, "data"), "changes");
    if (keeps_secrets && json_array_size(changes) == 0) {
        client_response_finish(&response);
        return leave(w, NOT_REVERTED, "it only replaced secrets, which may have leaked");
    }
    const bool is_safe = check_guards(w, response.json, &guard) == ERR_OK;
    if (is_safe || w->always_reverts) {
        if (!is_safe)
            diag_note("warning: reverting, although %s", guard.msg);
        status = apply_revert(w, json_object_get(response.json, "data"));
    } else {
        status = leave(w, NOT_REVERTED, guard.msg);
        diag_hint("to revert such changes automatically, add --revert always");
    }
    client_response_finish(&response);
    return status;
}

/* --- watching --- */

static bool is_interrupted(int signals, int wait_ms)
{
    struct pollfd p = {.fd = signals, .events = POLLIN};
    if (poll(&p, 1, wait_ms) <= 0)
        return false;
    interrupt_consume(signals);
    return true;
}

/* The plan of a revert names the resources that have changed since. */
static void warn_of_later_changes(const struct apply_watch *w)
{
    struct client_response response = {0};
    json_t *body = json_pack("{s:I, s:b}", "undo", w->revision, "onlyPlan", 1);
    const struct client_request post = {.method = "POST", .path = "/api/v1/rollback", .body = body};
    (void)!client_send(w->client, &post, &response);
    const json_t *problem = json_array_get(json_object_get(response.json, "errors"), 0);
    if (str_eq(json_text_member(problem, "code"), STR("changed_since"))) {
        diag_note(
            "warning: %.*s was modified during the watch, so the verdict includes that change",
            STR_ARG(json_text_member(problem, "path")));
    }
    client_response_finish(&response);
    json_decref(body);
}

/* A poll may fail while the server reloads. Only the last one must succeed. */
static enum exit_status watch(struct apply_watch *w, int signals)
{
    const uint64_t end_ns = now_mono_ns() + (uint64_t)w->duration_ns;
    bool has_polled = false;
    do {
        has_polled =
            watch_traffic_poll(w->traffic, seconds_of(w, POLL_PART, POLL_MAX_S)) == EXIT_STATUS_OK;
        if (is_interrupted(signals, has_polled ? 0 : MS_PER_S))
            return leave(w, EXIT_STATUS_FAILED, "the watch was interrupted");
        if (has_polled && watch_traffic_is_bad(w->traffic))
            return revert(w);
    } while (now_mono_ns() < end_ns);
    if (!has_polled)
        return leave(w, EXIT_STATUS_UNREACHABLE, "the statistics cannot be read");
    if (!watch_traffic_is_enough(w->traffic)) {
        diag_error("too little traffic for a verdict; revision %lld stays", w->revision);
        return (enum exit_status)TOO_LITTLE_TRAFFIC;
    }
    warn_of_later_changes(w);
    diag_note("revision %lld passed the watch", w->revision);
    return EXIT_STATUS_OK;
}

enum exit_status apply_watch_run(struct apply_watch *w, const json_t *applied)
{
    if (w == NULL)
        return EXIT_STATUS_OK;
    const int signals = interrupt_catch();
    w->revision = json_get_int(applied, "revision");
    (void)fflush(stdout);
    diag_note("watching for %llds", (long long)(w->duration_ns / NS_PER_S));
    const enum exit_status status = watch(w, signals);
    if (signals >= 0)
        (void)close(signals);
    interrupt_release();
    return status;
}

void apply_watch_destroy(struct apply_watch *w)
{
    if (w == NULL)
        return;
    watch_traffic_destroy(w->traffic);
    json_decref(w->former);
    free(w);
}
