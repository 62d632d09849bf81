#include "programs/cli/apply/plan_run.h"

#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/apply/apply_watch.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/apply/plan_effects.h"
#include "programs/cli/apply/plan_fallback.h"
#include "programs/cli/apply/plan_listeners.h"
#include "programs/cli/apply/plan_omitted.h"
#include "programs/cli/apply/plan_sites.h"
#include "programs/cli/apply/plan_takeover.h"
#include "programs/cli/apply/plan_text.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { PATH_MAX_BYTES = 8192 };

static bool is_machine_readable(const struct global_options *g)
{
    return g->format == GLOBAL_OPTIONS_JSON || g->format == GLOBAL_OPTIONS_YAML;
}

/* Returns EXIT_STATUS_OK if the plan may be applied. */
static enum exit_status confirm(const struct plan_run *r, const json_t *plan)
{
    const int64_t deletes = json_get_int(plan, "delete");
    if (!r->call->globals->yes && terminal_can_prompt())
        return terminal_confirm("Apply? [y/N] ") ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
    if (deletes <= (int64_t)r->max_deletes)
        return EXIT_STATUS_OK;
    diag_error("%lld resources would be deleted; nothing was changed", (long long)deletes);
    diag_hint("use --max-deletes %lld to allow it", (long long)deletes);
    return EXIT_STATUS_FAILED;
}

static enum exit_status apply_plan(const struct plan_run *r, struct client *c, const char *ns,
                                   const json_t *plan, json_t *warnings)
{
    struct client_response response = {0};
    json_put_shared(r->body, "plan", json_object_get(plan, "plan"));
    const struct client_request post = {.method = "POST",
                                        .path = r->path,
                                        .body = r->body,
                                        .origins = r->origins,
                                        .shown = warnings};
    struct apply_watch *watch = NULL;
    enum exit_status status = apply_watch_begin(c, plan, r->watch, &watch);
    if (status == EXIT_STATUS_OK)
        status = api_call_in_namespace(c, &post, ns, &response);
    if (status == EXIT_STATUS_OK) {
        json_t *done = json_object_get(response.json, "data");
        plan_credentials_hide(done, r->variables);
        if (is_machine_readable(r->call->globals))
            print_value(r->call->globals->format, done);
        diag_note("applied: revision %lld", (long long)json_get_int(done, "revision"));
        status = apply_watch_run(watch, done);
    }
    apply_watch_destroy(watch);
    client_response_finish(&response);
    return status;
}

/* Sends a plan without changes, so that the server learns which values are the files'. The server
 * matches them already, so a failure, as on a read-only server, does not fail the command. */
static void record_plan(const struct plan_run *r, struct client *c, const char *ns,
                        const json_t *plan)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    json_put_shared(r->body, "plan", json_object_get(plan, "plan"));
    if (buf_addf(&path, "%s%s", r->path, ns != NULL ? "?namespace=" : "") &&
        url_encode(&path, str_of(ns))) {
        const struct client_request post = {
            .method = "POST", .path = buf_cstr(&path), .body = r->body};
        (void)!client_send(c, &post, &response);
    }
    client_response_finish(&response);
    buf_finish(&path);
}

static enum exit_status request_plan(const struct plan_run *r, struct client *c, const char *ns,
                                     struct client_response *ret)
{
    if (r->plan_path != NULL)
        return api_call_plan(c, r->plan_path, ns, r->body, r->origins, ret);
    json_put_bool(r->body, "onlyPlan", true);
    const enum exit_status status = api_call_plan(c, r->path, ns, r->body, r->origins, ret);
    (void)json_object_del(r->body, "onlyPlan");
    return status;
}

static enum exit_status request_checked_plan(const struct plan_run *r, struct client *c,
                                             const char *ns, struct client_response *ret)
{
    struct plan_sites sites = {.body = r->body, .origins = r->origins, .ns = ns};
    enum exit_status status = plan_sites_close(c, &sites);
    if (status == EXIT_STATUS_OK && r->shares_listeners)
        plan_listeners_share(c, r->body);
    if (status == EXIT_STATUS_OK)
        status = request_plan(r, c, ns, ret);
    if (status == EXIT_STATUS_OK && r->keeps_fallback)
        status = plan_fallback_check(c, r->body);
    if (status == EXIT_STATUS_OK) {
        json_t *plan = json_object_get(ret->json, "data");
        if (!plan_takeover_check(r->body, plan) || !plan_sites_check(&sites, plan))
            status = EXIT_STATUS_FAILED;
        else if (!plan_omitted_warn(c, ns, r->body, plan))
            plan_sites_warn(&sites);
        plan_credentials_hide(plan, r->variables);
    }
    plan_sites_finish(&sites);
    return status;
}

static enum exit_status plan_and_apply(const struct plan_run *r, struct client *c, const char *ns)
{
    struct client_response response = {0};
    enum exit_status status = request_checked_plan(r, c, ns, &response);
    if (status != EXIT_STATUS_OK) {
        client_response_finish(&response);
        return status;
    }
    json_t *plan = json_object_get(response.json, "data");
    if (r->effects != NULL)
        plan_effects_of_apply(r->effects, c, ns, plan);
    const bool is_done = r->dry_run || plan_text_count(plan) == 0;
    if (!is_machine_readable(r->call->globals))
        plan_text_print(plan);
    else if (is_done)
        print_value(r->call->globals->format, plan);
    (void)fflush(stdout);
    if (r->effects != NULL)
        status = plan_effects_conclude(r->effects, !is_machine_readable(r->call->globals));
    if (r->dry_run)
        diag_note("dry run: nothing was changed");
    if (!r->dry_run && is_done && json_get_int(plan, "unrecorded") > 0)
        record_plan(r, c, ns, plan);
    if (!is_done)
        status = confirm(r, plan);
    if (!is_done && status == EXIT_STATUS_OK)
        status = apply_plan(r, c, ns, plan, json_object_get(response.json, "warnings"));
    client_response_finish(&response);
    return status;
}

enum exit_status plan_run(const struct plan_run *r)
{
    const enum exit_status status = command_connect(r->call, !r->dry_run);
    if (status != EXIT_STATUS_OK)
        return status;
    return plan_and_apply(r, r->call->client, r->all_namespaces ? NULL : r->call->target.ns);
}
