/* A change runs through these steps, and waits for the component in parentheses:
 *
 *   begin     (loop task, route index) -> compile
 *   compile   (compiler, trial load) -> enter
 *   enter     (change_locks.h) locks acquired -> validate
 *   validate  invalid -> end; planned -> schema, or serve if nothing differs
 *   schema    (compiler) documents match their schemas -> propose; otherwise -> end
 *   propose   (commit engine) COMMITTED -> the next proposal, or serve; CONFLICT -> validate;
 *             REJECTED -> end; UNKNOWN is looked up and retried by state/change/proposal.h
 *   serve     (workers) -> end
 *
 * A result without a proposal (invalid, or nothing differs) has no guards to detect a stale read. A
 * cluster node therefore catches up and validates once more before it reports one.
 *
 * A restore takes its lock before compiling; otherwise other changes would keep overtaking it. */
#include "state/change/pipeline/change.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/roles.h"
#include "core/base/fair_pool.h"
#include "core/base/ilist.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/io/loop.h"
#include "state/change/change_log.h"
#include "state/change/change_memory.h"
#include "state/change/change_reader.h"
#include "state/change/change_secrets.h"
#include "state/change/kv/change_idempotency.h"
#include "state/change/pipeline/change_locks.h"
#include "state/change/pipeline/change_plan.h"
#include "state/change/pipeline/change_precondition.h"
#include "state/change/pipeline/store_shares.h"
#include "state/change/proposal.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/change_parts.h"
#include "state/change/validate/change_schema.h"
#include "state/change/validate/change_set.h"
#include "state/change/validate/change_values.h"
#include "state/change/validate/domains/change_allowed_hosts.h"
#include "state/change/validate/domains/change_certificates.h"
#include "state/change/validate/domains/change_claims.h"
#include "state/change/validate/domains/change_exposure.h"
#include "state/change/validate/domains/change_hosts.h"
#include "state/change/validate/listeners/change_listeners.h"
#include "state/change/validate/modules/change_allowed_sockets.h"
#include "state/change/validate/modules/change_compile.h"
#include "state/change/validate/modules/change_trial.h"
#include "state/change/validate/policies/change_countries.h"
#include "state/change/validate/policies/change_directories.h"
#include "state/change/validate/policies/change_gaps.h"
#include "state/change/validate/policies/change_policies.h"
#include "state/change/validate/routes/change_effects.h"
#include "state/change/validate/routes/change_limits.h"
#include "state/change/validate/routes/change_match.h"
#include "state/change/validate/routes/change_shadows.h"
#include "state/change/validate/routes/change_tcp.h"
#include "state/change/validate/services/change_backends.h"
#include "state/change/validate/services/change_discovery.h"
#include "state/change/validate/services/change_sockets.h"
#include "state/change/validate/validation_cache.h"

struct change_sink {
    struct loop *loop;
    struct store *store;
    struct engine *engine;
    struct change_host host;
    struct change_options options;
    struct validation_cache *facts;
    struct change_claims *claims;
    struct route_index *routes;
    struct change_locks *locks;
    struct change_reader *reader;
    struct store_shares *shares;
    struct planned_modules planned;
    struct ilist changes;
    struct fair_pool pending; /* the admitted changes, by owner */
    struct fair_pool memory;  /* the same, weighted by the stored resources that they replace */
};

struct change {
    struct ilist_node node; /* in sink->changes */
    struct fair_pool_item pending;
    struct fair_pool_item memory;
    struct change_sink *sink;
    struct loop_task begin;
    struct proposal proposal;
    struct change_parts parts;
    char *author;
    char *source;
    json_t *roles;
    char *set;             /* "": none */
    uint64_t set_revision; /* precondition, or CHANGE_ANY */
    json_t *declared_secrets;
    bool adopt;
    bool dry_run;
    bool is_restore;
    bool is_rollback;
    bool is_derived;
    bool is_from_module;
    bool hides_fields;
    bool has_share; /* the namespaces' shares of the store apply */
    struct store_shares_claim share;
    uint64_t last_change; /* precondition of a restore */
    struct change_idempotency idempotency;
    struct change_idempotency_record record;
    struct change_compile compile;
    struct change_locks_user locks;
    char time[NOW_RFC3339_SIZE];
    struct change_view *view;
    struct change_plan *plan;
    struct change_schema *schema; /* NULL: nothing to check */
    size_t at;                    /* index of the plan's in-flight proposal */
    uint32_t conflicts;
    bool is_current; /* the store has all changes from before this request */
    struct change_result result;
    change_done_fn done;
    void *user;
};

static void begin(struct change *c);
static void enter(struct change *c);
static void validate(struct change *c);
static void propose(struct change *c);
static void serve(struct change *c);
static void end(struct change *c);

static void change_free(struct change *c)
{
    change_compile_finish(&c->compile);
    change_parts_finish(&c->parts);
    free(c->author);
    free(c->source);
    json_decref(c->roles);
    json_decref(c->declared_secrets);
    free(c->set);
    model_problems_finish(&c->result.problems);
    model_problems_finish(&c->result.warnings);
    json_decref(c->result.gaps);
    json_decref(c->result.stored);
    free(c);
}

/* --- steps --- */

/* Frees the results of the last validation. */
static void drop_plan(struct change *c)
{
    store_shares_release(c->sink->shares, &c->share, false);
    change_schema_destroy(c->schema);
    change_plan_destroy(c->plan);
    change_view_destroy(c->view);
    change_idempotency_record_finish(&c->record);
    c->schema = NULL;
    c->plan = NULL;
    c->view = NULL;
}

/* Frees the request early, to make room for the response. Its locks must be released. */
static void drop_request(struct change *c)
{
    drop_plan(c);
    change_parts_finish(&c->parts);
    c->parts = (struct change_parts){.v = NULL};
}

/* Accounts and documents need no route index. A restore must not be overtaken while it waits. */
static bool waits_for_index(const struct change *c)
{
    for (size_t i = 0; !c->is_restore && i < c->parts.n; i++) {
        const enum model_kind kind = c->parts.v[i].ref.kind;
        if (kind != MODEL_DOCUMENT && kind != MODEL_USER && kind != MODEL_TOKEN)
            return true;
    }
    return false;
}

static void on_begin(struct loop_task *t)
{
    struct change *c = container_of(t, struct change, begin);
    if (c->result.error.code == ERR_OK && waits_for_index(c) &&
        !route_index_prepare(c->sink->routes))
        loop_schedule(c->sink->loop, t);
    else
        begin(c);
}

static bool is_exclusive(const struct change *c)
{
    return c->is_restore && !c->dry_run;
}

static void begin(struct change *c)
{
    if (c->result.error.code != ERR_OK)
        end(c);
    else if (is_exclusive(c))
        enter(c);
    else
        change_compile_run(&c->compile);
}

/* Called when all modules have compiled or failed. */
static void on_compiled(void *user)
{
    struct change *c = user;
    if (c->result.error.code != ERR_OK)
        end(c);
    else if (is_exclusive(c))
        validate(c);
    else
        enter(c);
}

/* Returns CHANGED if the state has changed since the restore was planned. */
static enum err_code check_state(struct change *c)
{
    struct store_read *read = NULL;
    struct err *e = &c->result.error;
    if (store_read_begin(c->sink->store, &read, e) != ERR_OK)
        return e->code;
    const bool same = change_log_last(read) == c->last_change;
    if (store_read_end(read, e) != ERR_OK)
        return e->code;
    return same ? ERR_OK : err_set(e, ERR_CHANGED, "the state was changed concurrently");
}

static void on_enter(struct change_locks_user *u)
{
    struct change *c = container_of(u, struct change, locks);
    if (!is_exclusive(c))
        validate(c);
    else if (check_state(c) == ERR_OK)
        change_compile_run(&c->compile);
    else
        end(c);
}

static void enter(struct change *c)
{
    c->locks.enter = on_enter;
    c->locks.parts = c->parts.v;
    c->locks.n = c->parts.n;
    c->locks.is_exclusive = is_exclusive(c);
    change_locks_acquire(c->sink->locks, &c->locks);
}

/* Sets the error that summarizes all problems. */
static void summarize_problems(struct change *c)
{
    const struct model_problems *ps = &c->result.problems;
    const struct model_problem *first = &ps->v[0];
    char more[48] = "";
    if (ps->n > 1)
        (void)snprintf(more, sizeof(more), " (and %zu more problem%s)", ps->n - 1,
                       ps->n > 2 ? "s" : "");
    (void)err_set(&c->result.error, ERR_INVALID, "%s%s%.380s%s", first->path,
                  first->path[0] != '\0' ? ": " : "", first->text, more);
}

static bool is_put(const struct change *c)
{
    return c->parts.n == 1 && c->parts.v[0].command == CHANGE_PUT;
}

static json_t *encode_put(const struct change *c)
{
    return model_encode(c->parts.v[0].resource, c->hides_fields ? MODEL_TO_LOG : MODEL_TO_API);
}

/* Builds the idempotency record from the expected response. */
static enum err_code make_idempotency_record(struct change *c)
{
    struct change_result response = c->result;
    response.created = is_put(c) && c->parts.v[0].revision == 0;
    response.stored = is_put(c) ? encode_put(c) : NULL;
    const enum err_code code = change_idempotency_record(
        &c->record, c->sink->store, &c->idempotency, &response,
        is_put(c) && c->parts.v[0].same ? c->parts.v[0].revision : 0, &c->result.error);
    json_decref(response.stored);
    return code;
}

static uint64_t worker_format(const struct change_sink *s)
{
    const uint64_t format = s->host.worker_format != NULL ? s->host.worker_format(s->host.user) : 0;
    return format != 0 ? format : STORE_FORMAT;
}

uint64_t change_readable_format(const struct change_sink *s)
{
    struct engine_status status = {0};
    engine_status_get(s->engine, &status);
    const uint64_t local = worker_format(s);
    return status.oldest_format != 0 && status.oldest_format < local ? status.oldest_format : local;
}

/* Rejects a resource that an older version cannot read. Its node would stop replicating, and its
 * worker would serve without the resource, which may be a guard. */
static enum err_code check_format(struct change *c)
{
    const uint64_t readable = change_readable_format(c->sink);
    for (size_t i = 0; readable < STORE_FORMAT && i < c->parts.n; i++) {
        const struct change_part *p = &c->parts.v[i];
        const uint64_t format = change_part_format(p);
        if (format <= readable)
            continue;
        return err_set_reason(&c->result.error, ERR_REASON_UPGRADE_REQUIRED,
                              "%s %.*s uses a field that %s", model_kind_name(p->ref.kind),
                              STR_ARG(p->ref.name),
                              format > worker_format(c->sink)
                                  ? "the workers of the previous version do not support: wait "
                                    "until they have exited, at most limits.drain_timeout_ms"
                                  : "some cluster nodes do not support: upgrade them first");
    }
    return ERR_OK;
}

/* UNTIL 0.4: a write that an older version could read does not wait for its marks. */
static void drop_unreadable_marks(struct change *c)
{
    if (c->is_restore || change_readable_format(c->sink) >= HIDDEN_FIELDS_FORMAT)
        return;
    for (size_t i = 0; i < c->parts.n; i++) {
        if (c->parts.v[i].resource != NULL)
            hidden_fields_unmark(c->parts.v[i].resource);
    }
}

/* Any delete or update may be a revocation: a smaller role, a new password, a new CRL.
 * Modules write with the traffic, and would soon use up the reserve. */
static enum store_disk_priority priority_of(const struct change *c)
{
    enum store_disk_priority priority = STORE_DISK_DELETE;
    if (c->is_from_module || c->is_restore)
        return STORE_DISK_NORMAL;
    for (size_t i = 0; i < c->parts.n; i++) {
        const struct change_part *part = &c->parts.v[i];
        if (part->command != CHANGE_PUT || part->same)
            continue;
        if (part->revision == 0)
            return STORE_DISK_NORMAL;
        priority = STORE_DISK_UPDATE;
    }
    return priority;
}

static enum err_code make_plan(struct change *c)
{
    struct store_read *read = change_view_read(c->view);
    struct change_plan_input input = {
        .store = c->sink->store,
        .parts = c->parts.v,
        .n = c->parts.n,
        .meta = c->parts.meta,
        .meta_count = c->parts.meta_count,
        .author = str_of(c->author),
        .source = str_of(c->source),
        .set = str_of(c->set),
        .set_revision = change_view_set_revision(c->view, str_of(c->set)),
        .is_restore = c->is_restore || c->is_rollback, /* both may only change sets */
        /* The log has no shares, and overwriting a large resource would fill the rest with it. */
        .is_brief = c->has_share && store_shares_is_tight(c->sink->shares, read),
        .is_derived = c->is_derived,
        .priority = priority_of(c),
        .time = c->time,
    };
    input.guards = change_view_guards(c->view, &input.guard_count);
    now_rfc3339(now_wall_ms(), c->time);
    change_parts_stamp(&c->parts, c->time, c->is_restore);
    if (c->idempotency.name[0] != '\0') {
        if (make_idempotency_record(c) != ERR_OK)
            return c->result.error.code;
        input.record = &c->record;
    }
    if (change_plan_create(&input, &c->plan, &c->result.error) != ERR_OK || !c->has_share)
        return c->result.error.code;
    return store_shares_admit(c->sink->shares, read, c->plan, c->is_rollback, &c->share,
                              &c->result.error);
}

/* Runs the checks that depend on the author's roles. They also set the server-managed fields of
 * domains. */
static void check_hosts(struct change *c)
{
    const struct change_hosts_request request = {
        .view = c->view,
        .claims = c->sink->claims,
        .parts = c->parts.v,
        .n = c->parts.n,
        .roles = c->roles,
        .is_restore = c->is_restore,
        .is_config = strcmp(c->source, "config") == 0,
        .default_namespace = c->sink->options.default_namespace,
        .result = &c->result,
    };
    change_limits_check(&request);
    change_directories_check(&request, c->sink->options.directories);
    change_countries_check(&request, c->sink->options.has_geoip_file);
    change_allowed_hosts_check(&request);
    change_allowed_sockets_check(&request);
    if (c->result.error.code == ERR_OK)
        change_hosts_check(&request);
    if (c->result.error.code == ERR_OK)
        change_certificates_check(&request);
    if (c->result.error.code == ERR_OK)
        change_exposure_check(&request);
    if (c->result.error.code == ERR_OK)
        change_effects_check(&request);
    if (c->result.error.code == ERR_OK)
        change_values_check(&request, &c->sink->options.caps);
    if (c->result.error.code == ERR_OK)
        change_backends_check(&request);
    if (c->result.error.code == ERR_OK)
        change_match_check_hosts(&request);
    if (c->result.error.code == ERR_OK)
        change_policies_check_new_targets(&request);
    if (c->result.error.code == ERR_OK)
        change_listeners_check(&request, &c->sink->options.ports, c->sink->facts);
    if (c->result.error.code == ERR_OK)
        change_tcp_check(&request, c->sink->facts);
    if (c->result.error.code == ERR_OK && c->result.problems.n == 0)
        change_shadows_check(&request, c->sink->facts, c->sink->routes);
    if (c->result.error.code == ERR_OK && c->result.problems.n == 0)
        change_gaps_check(&request, c->sink->facts, c->sink->routes, &c->sink->options.server);
}

static void warn_of_reload(struct change *c)
{
    const struct change_host *host = &c->sink->host;
    if (host->warn_of_reload == NULL || c->is_derived || strcmp(c->source, "config") == 0)
        return;
    for (size_t i = 0; i < c->parts.n && c->result.warnings.n < MODEL_PROBLEMS_MAX; i++) {
        const struct change_part *p = &c->parts.v[i];
        host->warn_of_reload(host->user, change_view_read(c->view), &p->ref, p->resource,
                             &c->result.warnings);
    }
}

/* Validates the request. The result is an error, problems, or a plan. */
static void check_view(struct change *c)
{
    struct change_sink *s = c->sink;
    struct err *e = &c->result.error;
    if (change_precondition_items(&c->parts, c->hides_fields, &c->result) != ERR_OK ||
        change_precondition_set(&c->parts, c->set, c->set_revision,
                                change_view_set_revision(c->view, str_of(c->set)), e) != ERR_OK)
        return;
    model_problems_finish(&c->result.warnings);
    c->result.has_guard_gap = false;
    (void)json_array_clear(c->result.gaps);
    change_check_run(c->view, s->facts, c->parts.v, c->parts.n, &c->result);
    change_trial_check(c->view, c->parts.v, c->parts.n, &c->result);
    change_sockets_check(s->options.unix_sockets, c->parts.v, c->parts.n, &c->result);
    change_discovery_check(s->options.has_kubernetes, c->parts.v, c->parts.n, &c->result);
    if (c->set[0] != '\0' && !c->adopt)
        change_set_check(c->parts.v, c->parts.n, str_of(c->set), &c->result.problems);
    if (c->result.problems.n == 0 && e->code == ERR_OK)
        check_hosts(c);
    change_secrets_mask(c->parts.v, c->parts.n, &c->result);
    if (c->result.problems.n > 0) {
        summarize_problems(c);
    } else if (e->code == ERR_OK && check_format(c) == ERR_OK) {
        warn_of_reload(c);
        if (!c->is_restore) /* restored documents were valid, or predate the schema */
            c->schema = change_schema_collect(c->view, c->parts.v, c->parts.n, c->set[0] != '\0');
        (void)make_plan(c);
    }
    validation_cache_trim(s->facts);
}

static void check(struct change *c)
{
    struct change_sink *s = c->sink;
    drop_plan(c);
    drop_unreadable_marks(c);
    if (change_view_create(s->store, s->routes, c->parts.v, c->parts.n,
                           s->options.default_namespace, &c->view, &c->result.error) != ERR_OK)
        return;
    change_view_declare(c->view, c->declared_secrets);
    check_view(c);
    if (change_view_end_snapshot(c->view, &c->result.error) != ERR_OK)
        model_problems_finish(&c->result.problems); /* they may come from missing data */
}

/* Nothing differs: only waits until the workers serve the stored resources. */
static void serve_unchanged(struct change *c)
{
    for (size_t i = 0; i < c->parts.n; i++) {
        if (c->parts.v[i].revision > c->result.revision)
            c->result.revision = c->parts.v[i].revision;
    }
    serve(c);
}

static void on_caught_up(void *user, const struct engine_result *result)
{
    struct change *c = user;
    model_problems_finish(&c->result.problems);
    json_decref(c->result.stored);
    c->result = (struct change_result){
        .warnings = c->result.warnings, .gaps = c->result.gaps, .error = result->error};
    c->is_current = true;
    if (result->outcome == ENGINE_COMMITTED)
        validate(c);
    else
        end(c);
}

/* Continues after validation, with an error or a plan. */
static void start(struct change *c)
{
    const bool failed = c->result.error.code != ERR_OK;
    if ((failed || change_plan_count(c->plan) == 0) && !c->is_current && !c->dry_run &&
        engine_barrier(c->sink->engine, on_caught_up, c))
        return;
    c->result.created = !failed && is_put(c) && c->parts.v[0].revision == 0;
    c->at = 0;
    if (!failed && c->dry_run && is_put(c))
        c->result.stored = encode_put(c);
    if (failed || c->dry_run)
        end(c);
    else if (change_plan_count(c->plan) == 0)
        serve_unchanged(c);
    else
        propose(c);
}

static void on_schemas_checked(void *user, const struct err *error)
{
    struct change *c = user;
    if (error != NULL)
        c->result.error = *error;
    else if (c->result.problems.n > 0)
        summarize_problems(c);
    start(c);
}

static void validate(struct change *c)
{
    if (c->result.problems.n > 0) /* invalid regardless of the stored state */
        c->is_current = true;
    check(c);
    if (c->result.error.code == ERR_OK && c->schema != NULL) {
        change_locks_release_hosts(c->sink->locks, &c->locks);
        change_schema_run(c->schema, &c->sink->host, &c->result.problems, on_schemas_checked, c);
    } else {
        start(c);
    }
}

/* Continues after the in-flight proposal was committed. */
static void committed(struct change *c, uint64_t revision)
{
    const bool is_unchanged = c->idempotency.name[0] != '\0' && is_put(c) && c->parts.v[0].same;
    c->result.revision = is_unchanged ? c->parts.v[0].revision : revision;
    c->at++;
    if (c->at < change_plan_count(c->plan))
        propose(c);
    else
        serve(c);
}

static void on_dropped(void *user, const struct engine_result *result)
{
    (void)user;
    if (result->outcome != ENGINE_COMMITTED)
        log_debug("change", "cannot delete the staged parts of a failed change yet: %s",
                  result->error.msg);
}

/* Deletes the staged parts of a failed change. */
static void drop_parts(struct change *c)
{
    const struct engine_proposal *drop = change_plan_drop(c->plan, c->at);
    if (drop != NULL)
        engine_propose(c->sink->engine, drop, on_dropped, NULL);
}

static void conflicted(struct change *c, const struct err *why)
{
    drop_parts(c);
    c->conflicts++;
    c->is_current = true;
    if (c->conflicts <= c->sink->options.conflict_retries) {
        validate(c);
        return;
    }
    /* The guard that failed may be in a namespace that the author cannot read. */
    const bool is_shown = roles_everywhere(c->roles) >= ROLES_VIEWER;
    (void)err_set(&c->result.error, ERR_UNAVAILABLE,
                  "gave up after %u conflicts with concurrent changes%s%s", c->conflicts,
                  is_shown ? "; last conflict: " : "", is_shown ? why->msg : "");
    end(c);
}

static void on_proposed(void *user, const struct engine_result *result)
{
    struct change *c = user;
    switch (result->outcome) {
    case ENGINE_COMMITTED:
        committed(c, result->revision);
        break;
    case ENGINE_CONFLICT:
        conflicted(c, &result->error);
        break;
    case ENGINE_REJECTED:
        drop_parts(c);
        c->result.error = result->error;
        end(c);
        break;
    case ENGINE_UNKNOWN:
    default:
        (void)err_set(&c->result.error, ERR_UNKNOWN_OUTCOME,
                      "the outcome of the change is unknown: retry it");
        end(c);
        break;
    }
}

static void propose(struct change *c)
{
    proposal_send(&c->proposal, change_plan_get(c->plan, c->at), on_proposed, c);
}

static void on_served(void *user)
{
    end(user);
}

static void serve(struct change *c)
{
    const struct change_host *host = &c->sink->host;
    store_shares_release(c->sink->shares, &c->share, true);
    for (size_t i = 0; i < c->result.warnings.n; i++)
        log_warn("change", "%s", c->result.warnings.v[i].text);
    if (is_put(c))
        c->result.stored = encode_put(c);
    change_locks_release(c->sink->locks, &c->locks);
    drop_request(c);
    host->when_served(host->user, c->result.revision, on_served, c);
}

static void end(struct change *c)
{
    struct change_sink *s = c->sink;
    if (c->result.error.code == ERR_OK && c->result.problems.n > 0)
        summarize_problems(c);
    drop_plan(c);
    proposal_finish(&c->proposal);
    loop_unschedule(&c->begin);
    ilist_remove(&c->node);
    fair_pool_remove(&c->pending);
    fair_pool_remove(&c->memory);
    if (c->dry_run) {
        change_locks_release(s->locks, &c->locks);
        drop_request(c);
    }
    c->done(c->user, &c->result);
    change_locks_release(s->locks, &c->locks); /* after done, so that a retried restore goes next */
    change_free(c);
}

/* --- the sink --- */

struct change_sink *change_create(struct loop *loop, struct store *store, struct engine *engine,
                                  const struct change_host *host,
                                  const struct change_options *options)
{
    struct change_sink *s = mem_alloc(sizeof(*s));
    s->loop = loop;
    s->store = store;
    s->engine = engine;
    s->host = *host;
    s->options = *options;
    s->facts = validation_cache_create();
    s->claims = change_claims_create();
    s->routes = route_index_create(loop, store);
    s->locks = change_locks_create(loop);
    s->reader = change_reader_create(loop);
    s->shares = store_shares_create();
    ilist_init(&s->changes);
    fair_pool_init(&s->pending, s->options.pending_max);
    fair_pool_init(&s->memory, CHANGE_MEMORY_MAX);
    return s;
}

void change_destroy(struct change_sink *s)
{
    if (s == NULL)
        return;
    while (!ilist_empty(&s->changes)) {
        struct change *c = container_of(s->changes.head.next, struct change, node);
        (void)err_set(&c->result.error, ERR_CANCELED, "the server is stopping");
        end(c);
    }
    change_reader_close(s->reader);
    change_locks_destroy(s->locks);
    store_shares_destroy(s->shares);
    validation_cache_destroy(s->facts);
    planned_modules_clear(&s->planned);
    change_claims_destroy(s->claims);
    route_index_destroy(s->routes);
    fair_pool_finish(&s->pending);
    fair_pool_finish(&s->memory);
    free(s);
}

struct change_reader *change_get_reader(const struct change_sink *s)
{
    return s->reader;
}

const char *change_compiler(const struct change_sink *s)
{
    return s->options.compiler;
}

void change_on_applied(struct change_sink *s, const struct engine_applied *applied)
{
    if (applied->reset)
        validation_cache_clear(s->facts);
    for (size_t i = 0; i < applied->key_count; i++)
        if (applied->keys[i].table == STORE_RESOURCES)
            validation_cache_evict(s->facts, applied->keys[i].key);
    change_claims_on_applied(s->claims, applied);
    route_index_on_applied(s->routes, applied);
    s->host.publish(s->host.user, applied);
}

void change_update_options(struct change_sink *s, const struct change_options *options)
{
    s->options = *options;
    planned_modules_clear(&s->planned); /* they passed other limits */
}

void change_report_overlaps(struct change_sink *s)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(s->store, &read, &e) != ERR_OK) {
        log_warn("state", "cannot check domains for overlaps: %s", e.msg);
        return;
    }
    change_claims_log_overlaps(s->claims, read);
    store_read_close(read);
}

/* A change keeps what it replaces parsed until it ends. One that is larger than the limit counts as
 * the limit, so that it can run alone. */
static size_t replaced_memory(const struct change *c)
{
    struct store_read *read = NULL;
    size_t memory = 0;
    if (store_read_begin(c->sink->store, &read, NULL) != ERR_OK)
        return 0; /* validation reports the error */
    for (size_t i = 0; i < c->parts.n && memory < CHANGE_MEMORY_MAX; i++) {
        const struct change_part *p = &c->parts.v[i];
        struct str value = {0};
        if (!p->range && store_get(read, p->table, p->key, &value))
            memory += change_memory_of(value);
    }
    store_read_close(read);
    return memory < CHANGE_MEMORY_MAX ? memory : CHANGE_MEMORY_MAX;
}

/* A change counts for its account. Without one, as for modules, it counts for its namespace. */
static void admit(struct change *c)
{
    struct change_sink *s = c->sink;
    char owner[STORE_KEY_MAX];
    if (c->author[0] != '\0' || c->parts.n == 0)
        (void)snprintf(owner, sizeof(owner), "account %s", c->author);
    else
        (void)snprintf(owner, sizeof(owner), "namespace %.*s", STR_ARG(c->parts.v[0].ref.ns));
    if (!fair_pool_admits_with_reserve(&s->pending, str_of(owner), 1)) {
        (void)err_set_reason(&c->result.error, ERR_REASON_BUSY,
                             "too many pending changes (%zu): try again later", s->pending.used);
        return;
    }
    const size_t memory = replaced_memory(c);
    if (!fair_pool_admits_with_reserve(&s->memory, str_of(owner), memory)) {
        (void)err_set_reason(&c->result.error, ERR_REASON_BUSY,
                             "too many changes of large resources are pending: try again later");
        return;
    }
    fair_pool_add(&s->pending, &c->pending, str_of(owner), 1);
    fair_pool_add(&s->memory, &c->memory, str_of(owner), memory);
}

void change_submit(struct change_sink *s, const struct change_request *request, change_done_fn done,
                   void *user)
{
    struct change *c = mem_alloc(sizeof(*c));
    assert(done != NULL);
    c->sink = s;
    c->done = done;
    c->user = user;
    c->author = mem_dup(request->author.p, request->author.len);
    c->source = mem_dup(request->source.p, request->source.len);
    c->roles = json_incref(request->roles);
    c->declared_secrets = json_incref(request->declared_secrets);
    c->set = mem_dup(request->set.p, request->set.len);
    c->set_revision = request->set_revision;
    c->adopt = request->adopt;
    c->dry_run = request->dry_run;
    c->is_restore = request->is_restore;
    c->is_rollback = request->is_rollback;
    c->is_derived = request->is_derived;
    c->is_from_module = request->is_from_module;
    c->hides_fields = request->hides_fields;
    c->has_share = !request->is_restore &&
                   (request->is_from_module || roles_everywhere(request->roles) != ROLES_ADMIN);
    c->last_change = request->last_change;
    c->idempotency = request->idempotency;
    c->begin.run = on_begin;
    proposal_init(&c->proposal, s->loop, s->engine);
    change_parts_init(&c->parts, request, &c->result);
    c->compile = (struct change_compile){.host = &s->host,
                                         .options = &s->options,
                                         .parts = &c->parts,
                                         .is_restore = c->is_restore,
                                         .is_dry_run = c->dry_run,
                                         .planned = &s->planned,
                                         .result = &c->result,
                                         .done = on_compiled,
                                         .user = c};
    admit(c);
    ilist_push(&s->changes, &c->node);
    loop_schedule(s->loop, &c->begin);
}

struct current {
    change_current_fn done;
    void *user;
};

static void on_current(void *user, const struct engine_result *result)
{
    struct current *c = user;
    const struct current call = *c;
    free(c);
    call.done(call.user, result->outcome == ENGINE_COMMITTED ? NULL : &result->error);
}

bool change_when_current(struct change_sink *s, change_current_fn done, void *user)
{
    struct current *c = mem_alloc(sizeof(*c));
    *c = (struct current){done, user};
    const bool waits = engine_barrier(s->engine, on_current, c);
    if (!waits)
        free(c);
    return waits;
}

static void on_use_recorded(void *user, const struct engine_result *result)
{
    (void)user;
    if (result->outcome != ENGINE_COMMITTED)
        log_debug("change", "cannot record the use of a token: %s", result->error.msg);
}

void change_record_token_use(struct change_sink *s, struct str digest, int64_t wall_ms)
{
    char id[CHANGE_LOG_ID_SIZE];
    char number[STORE_U64_SIZE];
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    change_log_new_id(id);
    store_u64_key((uint64_t)wall_ms, number);
    if (buf_add(&key, STR("used\0")) && buf_add(&key, digest)) {
        const struct engine_op op = {.type = wall_ms != 0 ? ENGINE_PUT : ENGINE_DELETE,
                                     .table = STORE_META,
                                     .key = buf_str(&key),
                                     .value = {number, wall_ms != 0 ? sizeof(number) : 0}};
        const struct engine_proposal record = {.id = str_of(id), .ops = &op, .op_count = 1};
        engine_propose(s->engine, &record, on_use_recorded, NULL);
    }
    buf_finish(&key);
}
