/* The queue has each ACME domain with its due time. When a domain is due, the steps are:
 *
 *   1. Take the lease.
 *   2. Load or generate the account key, and open the account.
 *   3. Order the certificate; challenge responses are published through the store. If hosts fail,
 *      order again with the other challenge type, and then without them (acme_hosts.h).
 *   4. Store the certificate, which the workers use at once.
 *   5. Release the lease.
 *
 * Between orders, the node that gets the lease polls the renewal information (ARI, RFC 9773). */
#include "acme/acme.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "acme/acme_account.h"
#include "acme/acme_ari.h"
#include "acme/acme_client.h"
#include "acme/acme_failure.h"
#include "acme/acme_hosts.h"
#include "acme/acme_lease.h"
#include "acme/acme_order.h"
#include "acme/acme_queue.h"
#include "acme/acme_schedule.h"
#include "base/container.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/now.h"
#include "base/time_units.h"
#include "change/kv/system_entries.h"
#include "codec/json/json.h"
#include "codec/x509/acme_key.h"
#include "codec/x509/certificate.h"
#include "codec/x509/certificate_request.h"
#include "codec/x509/local_ca.h"
#include "config/config.h"
#include "engine/engine.h"
#include "engine/job.h"
#include "io/timeout.h"
#include "model/model.h"

enum {
    ARI_RETRY_MS = 20 * MS_PER_MINUTE, /* after the result could not be stored */
    LEASE_RETRY_MS = 30 * MS_PER_S,    /* retry delay while another node holds the lease */
    CHALLENGE_TTL_MS = MS_PER_HOUR,
    ARI_TTL_MS = 7 * MS_PER_DAY, /* lifetime of stored ARI data, which is polled at least daily */
    LIFETIME_MIN_MS = 2 * MS_PER_MINUTE,
    ORDERS_MAX = 5, /* per attempt */
    /* A certificate keeps a failing host for this many attempts, unless it is about to expire. */
    KEEP_ATTEMPTS = 2,
    KEEP_MARGIN_MS = 2 * MS_PER_HOUR,
    PEM_MAX = 65536,
    ID_MAX = 256,
};

struct acme {
    struct acme_options options;
    struct acme_schedule_ca ca;
    struct acme_queue queue;
    struct acme_lease *lease;
    struct timeout next;
    int64_t due_ms;          /* of the first domain */
    int64_t paused_until_ms; /* the CA as a whole has asked for a pause */
    bool destroyed;          /* freed once the pending writes complete */
    unsigned writes;         /* writes whose result is pending */

    /* The current attempt; members are NULL or empty without one. */
    struct buf domain; /* store key of the domain */
    json_t *names;
    struct acme_hosts hosts;
    json_t *certificate;    /* the entry to replace */
    json_t *stored_account; /* also if it is no longer used */
    int64_t renew_ms;       /* of that certificate */
    int64_t failures;       /* earlier attempts in a row */
    int64_t retry_ms;       /* the next attempt, once this one has failed */
    unsigned orders;
    struct err refusal; /* of an order, while the account is checked */
    bool registered;    /* the account was loaded from the store */
    struct acme_key *account_key;
    struct acme_client *acme_client;
    struct acme_account *account;
    struct acme_order *order;
    struct buf replaces; /* ARI ID of the certificate to replace; may be empty */
    struct acme_ari *ari;
};

static void schedule(struct acme *a);
static void begin_order(struct acme *a);
static void open_account(struct acme *a, const json_t *stored);

static struct str label_of(struct str key, char out[MODEL_LABEL_SIZE])
{
    struct model_ref ref;
    if (!model_key_parse(key, &ref))
        return STR("?");
    model_ref_label(&ref, out);
    return str_of(out);
}

static void reload_queue(struct acme *a)
{
    acme_queue_reload_all(&a->queue);
    if (acme_queue_first(&a->queue) != NULL && !a->options.tls)
        log_warn("acme", "cannot order certificates: TLS is disabled (proxy.tls)");
}

/* --- the current order --- */

static void close_account(struct acme *a)
{
    acme_order_destroy(a->order);
    acme_account_destroy(a->account);
    acme_client_destroy(a->acme_client);
    acme_key_destroy(a->account_key);
    a->order = NULL;
    a->account = NULL;
    a->acme_client = NULL;
    a->account_key = NULL;
}

static void clear_order(struct acme *a)
{
    close_account(a);
    acme_ari_destroy(a->ari);
    acme_hosts_finish(&a->hosts);
    json_decref(a->names);
    json_decref(a->certificate);
    json_decref(a->stored_account);
    a->ari = NULL;
    a->names = NULL;
    a->certificate = NULL;
    a->stored_account = NULL;
    a->orders = 0;
    buf_clear(&a->replaces);
}

static void end_order(struct acme *a)
{
    clear_order(a);
    buf_clear(&a->domain);
    schedule(a);
}

static void store(struct acme *a, const struct system_entries_write *w, engine_done_fn done)
{
    a->writes += done != NULL;
    system_entries_write(a->options.engine, a->options.store, w, done, a);
}

/* Every write callback calls this first. Returns false if the manager was destroyed. */
static bool complete_write(struct acme *a)
{
    a->writes--;
    if (!a->destroyed)
        return true;
    if (a->writes == 0)
        free(a);
    return false;
}

/* Ends the current attempt and postpones the domain until due_ms. */
static void postpone(struct acme *a, int64_t due_ms)
{
    acme_queue_postpone(&a->queue, buf_str(&a->domain), due_ms);
    end_order(a);
}

static void on_failure_stored(void *user, const struct engine_result *result)
{
    struct acme *a = user;
    if (!complete_write(a))
        return;
    if (result->outcome != ENGINE_COMMITTED) {
        postpone(a, a->retry_ms);
        return;
    }
    acme_queue_reload(&a->queue, buf_str(&a->domain));
    end_order(a);
}

/* Ends the attempt with a backoff. only_hosts: the CA works, but some hosts fail. */
static void back_off(struct acme *a, const struct err *why, uint64_t retry_after_s, bool only_hosts)
{
    char label[MODEL_LABEL_SIZE];
    char when[NOW_RFC3339_SIZE];
    const struct str domain = buf_str(&a->domain);
    const int64_t now_ms = now_wall_ms();
    const int64_t backoff_ms = acme_schedule_backoff_ms(a->failures + 1);
    const int64_t asked_ms = (int64_t)retry_after_s * MS_PER_S;
    a->retry_ms = now_ms + (backoff_ms > asked_ms ? backoff_ms : asked_ms);
    json_t *failure =
        json_pack("{s:I, s:I, s:o, s:O, s:s, s:I, s:I, s:I}", "count", (json_int_t)a->failures + 1,
                  "nextAt", (json_int_t)a->retry_ms, "error", json_text_string(str_of(why->msg)),
                  "names", a->names, "settings", a->ca.settings, "hostsFailedAt",
                  (json_int_t)(only_hosts ? now_ms : 0), "failedAt", (json_int_t)now_ms,
                  "notBefore", (json_int_t)(asked_ms > 0 ? now_ms + asked_ms : 0));
    store(a,
          &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_FAILURE,
                                         .name = domain,
                                         .value = failure,
                                         .ttl_ms = (uint64_t)(a->retry_ms - now_ms) + MS_PER_DAY},
          on_failure_stored);
    json_decref(failure);
    now_rfc3339(a->retry_ms, when);
    log_warn("acme", "no certificate for %s%.*s: %s; next attempt at %s",
             only_hosts ? "some hosts of " : "", STR_ARG(label_of(domain, label)), why->msg, when);
}

static void fail(struct acme *a, const struct err *why, uint64_t retry_after_s)
{
    back_off(a, why, retry_after_s, false);
}

static void fail_hosts(struct acme *a)
{
    struct err why = {0};
    acme_hosts_describe(&a->hosts, &why);
    back_off(a, &why, 0, true);
}

/* Delays all domains, for at most a day. */
static void pause_ca(struct acme *a, uint64_t retry_after_s)
{
    const int64_t seconds = retry_after_s < S_PER_DAY ? (int64_t)retry_after_s : S_PER_DAY;
    a->paused_until_ms = now_wall_ms() + seconds * MS_PER_S;
}

static void on_stored(void *user, const struct engine_result *result)
{
    struct acme *a = user;
    char label[MODEL_LABEL_SIZE];
    if (!complete_write(a))
        return;
    if (result->outcome != ENGINE_COMMITTED) {
        fail(a, &result->error, 0);
        return;
    }
    log_info("acme", "%.*s has a new certificate", STR_ARG(label_of(buf_str(&a->domain), label)));
    if (json_object_size(a->hosts.missing) > 0) {
        fail_hosts(a);
        return;
    }
    store(a,
          &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_FAILURE,
                                         .name = buf_str(&a->domain)},
          NULL);
    acme_queue_reload(&a->queue, buf_str(&a->domain)); /* schedules the renewal */
    end_order(a);
}

/* An unusable certificate, or one that expires at once, must not replace a working one. */
static enum err_code check_certificate(const struct acme_result *result,
                                       struct certificate_request_renewal_info *facts,
                                       struct err *e)
{
    struct certificate *read = NULL;
    if (!certificate_request_renewal_info(result->chain, facts) ||
        facts->not_after_ms <= now_wall_ms() + LIFETIME_MIN_MS)
        return err_set(e, ERR_INVALID, "the ACME server sent no currently valid certificate");
    const enum err_code rc = certificate_read(result->chain, result->key, &read, e);
    certificate_unref(read);
    if (rc != ERR_OK)
        err_context(e, "the ACME server sent an unusable certificate");
    return rc;
}

static void store_certificate(struct acme *a, const struct acme_result *result)
{
    struct certificate_request_renewal_info facts;
    struct err e = {0};
    const int64_t now_ms = now_wall_ms();
    if (check_certificate(result, &facts, &e) != ERR_OK) {
        fail(a, &e, 0);
        return;
    }
    json_t *value =
        json_pack("{s:O, s:o, s:o, s:o, s:o, s:O}", "names", a->names, "cert",
                  json_text_string(result->chain), "key", json_text_string(result->key),
                  "directory", json_text_string(a->options.directory), "account",
                  json_text_string(acme_account_url(a->account)), "missing", a->hosts.missing);
    acme_schedule_add_times(value, a->certificate, &facts, now_ms);
    store(a,
          &(struct system_entries_write){.kind = SYSTEM_ENTRIES_CERTIFICATE,
                                         .name = buf_str(&a->domain),
                                         .value = value,
                                         .ttl_ms = (uint64_t)(facts.not_after_ms - now_ms)},
          on_stored);
    json_decref(value);
}

/* Returns true if a certificate without the failing hosts is better than the current one. A short
 * outage must not cost a host its valid certificate. */
static bool wants_partial(const struct acme *a)
{
    const struct acme_hosts_change change = acme_hosts_compare(&a->hosts, a->certificate);
    const int64_t now_ms = now_wall_ms();
    int64_t expires_ms = 0;
    if (change.gains && a->renew_ms == 0) /* the domain has new hosts */
        return true;
    if (change.loses && a->failures < KEEP_ATTEMPTS &&
        certificate_read_expiry(json_text_member(a->certificate, "cert"), &expires_ms) &&
        expires_ms > now_ms + KEEP_MARGIN_MS)
        return false;
    return change.gains || a->renew_ms <= now_ms;
}

/* Continues after an order has failed because of some hosts. */
static void order_again(struct acme *a, const struct err *why, size_t tried_alpn)
{
    char label[MODEL_LABEL_SIZE];
    if (a->hosts.n == 0 || a->orders >= ORDERS_MAX) {
        fail(a, why, 0);
    } else if (json_object_size(a->hosts.missing) > 0 && !wants_partial(a)) {
        fail_hosts(a);
    } else {
        /* Possibly only one of the ports is reachable from outside. */
        if (json_object_size(a->hosts.alpn) > tried_alpn)
            log_info("acme", "%.*s: %s; tls-alpn-01 is tried",
                     STR_ARG(label_of(buf_str(&a->domain), label)), why->msg);
        begin_order(a);
    }
}

static void replace_account(struct acme *a)
{
    log_info("acme", "the ACME server no longer accepts the account: creating a new one");
    close_account(a);
    open_account(a, NULL);
}

static void on_account_checked(void *user, const struct acme_response *response)
{
    struct acme *a = user;
    if (acme_account_is_closed(response))
        replace_account(a);
    else
        fail(a, &a->refusal, response->retry_after_s);
}

static void on_ordered(void *user, const struct acme_result *result)
{
    struct acme *a = user;
    const size_t tried_alpn = json_object_size(a->hosts.alpn);
    const bool may_replace = a->registered && result->retry_after_s == 0;
    if (result->error == NULL) {
        store_certificate(a, result);
    } else if (acme_hosts_update(&a->hosts, result)) {
        order_again(a, result->error, tried_alpn);
    } else if (may_replace && acme_client_problem_is(result->problem, "accountDoesNotExist")) {
        replace_account(a);
    } else if (may_replace && acme_client_problem_is(result->problem, "unauthorized")) {
        a->refusal = *result->error; /* of the account, or only of this order */
        acme_client_post(a->acme_client, acme_account_url(a->account), NULL, on_account_checked, a);
    } else {
        /* A 429 may concern only these names, so it does not stop other domains. */
        if (result->status == 503)
            pause_ca(a, result->retry_after_s);
        fail(a, result->error, result->retry_after_s);
    }
}

static void on_published(void *user, const struct engine_result *result)
{
    struct acme *a = user;
    if (complete_write(a))
        acme_order_published(a->order, result->outcome == ENGINE_COMMITTED ? NULL : &result->error);
}

static void publish(void *user, const struct acme_challenge *c)
{
    struct acme *a = user;
    json_t *value = json_pack("{s:o}", "answer", json_text_string(c->key_authorization));
    store(a,
          &(struct system_entries_write){
              .kind = c->challenge_type == ACME_TLS_ALPN_01 ? SYSTEM_ENTRIES_ALPN_CHALLENGE
                                                            : SYSTEM_ENTRIES_HTTP_CHALLENGE,
              .name = c->challenge_type == ACME_TLS_ALPN_01 ? c->name : c->token,
              .value = value,
              .ttl_ms = CHALLENGE_TTL_MS},
          on_published);
    json_decref(value);
}

static void begin_order(struct acme *a)
{
    /* Only the account that ordered a certificate may replace it. */
    const struct str issued_to = json_text_member(a->certificate, "account");
    const bool replaces = a->certificate != NULL && a->registered &&
                          (issued_to.len == 0 || str_eq(issued_to, acme_account_url(a->account)));
    const struct acme_order_options options = {
        .loop = a->options.loop,
        .acme_client = a->acme_client,
        .key = a->account_key,
        .url = acme_account_new_order_url(a->account),
        .names = a->hosts.names,
        .n = a->hosts.n,
        .alpn_names = a->hosts.alpn,
        .replaces = replaces && a->orders == 0 ? buf_str(&a->replaces) : STR(""),
        .publish = publish,
        .done = on_ordered,
        .user = a};
    acme_order_destroy(a->order);
    a->orders++;
    a->order = acme_order_begin(&options);
}

/* Stores a new account, or the settings that an existing one now has. */
static void save_account(struct acme *a)
{
    struct buf pem;
    json_t *value = a->registered ? json_copy(a->stored_account) : json_object();
    buf_init(&pem, PEM_MAX);
    if (!a->registered && acme_key_write(a->account_key, &pem)) {
        const bool records = a->stored_account == NULL ||
                             json_is_true(json_object_get(a->stored_account, "recordsIssuer"));
        (void)json_object_set_new(value, "key", json_text_string(buf_str(&pem)));
        (void)json_object_set_new(value, "account", json_text_string(acme_account_url(a->account)));
        (void)json_object_set_new(value, "recordsIssuer", json_boolean(records));
    }
    if (json_object_get(value, "eabKid") == NULL)
        (void)json_object_set_new(value, "eabKid", json_text_string(a->options.eab_kid));
    if (acme_account_has_contact(a->account))
        (void)json_object_set_new(value, "email", json_text_string(a->options.email));
    if (json_equal(value, a->stored_account) == 0) {
        store(a,
              &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_ACCOUNT,
                                             .name = a->options.directory,
                                             .value = value},
              NULL);
    }
    json_decref(value);
    buf_finish(&pem);
}

static void on_account(void *user, const struct acme_response *failure)
{
    struct acme *a = user;
    if (failure != NULL) {
        pause_ca(a, failure->retry_after_s);
        fail(a, failure->error, failure->retry_after_s);
        return;
    }
    save_account(a);
    begin_order(a);
}

/* Another eab_kid means another account. An account outlives the removal of its credentials, and
 * one of 0.1.0 is assumed to have the current ones: some CAs accept them only once. */
static bool fits_credentials(const struct acme *a, const json_t *stored)
{
    return a->options.eab_kid.len == 0 || json_object_get(stored, "eabKid") == NULL ||
           str_eq(json_text_member(stored, "eabKid"), a->options.eab_kid);
}

/* Registers a new account if stored is NULL or unusable. */
static void open_account(struct acme *a, const json_t *stored)
{
    a->account_key =
        fits_credentials(a, stored) ? acme_key_read(json_text_member(stored, "key")) : NULL;
    a->registered = a->account_key != NULL;
    if (!a->registered)
        a->account_key = acme_key_generate();
    a->acme_client = acme_client_create(a->options.loop, a->options.client, a->account_key);
    const struct acme_account_options options = {
        .acme_client = a->acme_client,
        .key = a->account_key,
        .directory = a->options.directory,
        .email = a->options.email,
        .eab_kid = a->options.eab_kid,
        .eab_hmac_key = a->options.eab_hmac_key,
        .account_url = a->registered ? json_text_member(stored, "account") : STR(""),
        .update_contact = !str_eq(json_text_member(stored, "email"), a->options.email),
        .done = on_account,
        .user = a};
    a->account = acme_account_open(&options);
}

/* --- renewal information (ARI) --- */

static void on_ari_stored(void *user, const struct engine_result *result)
{
    struct acme *a = user;
    if (!complete_write(a))
        return;
    if (result->outcome != ENGINE_COMMITTED) {
        postpone(a, now_wall_ms() + ARI_RETRY_MS);
        return;
    }
    acme_queue_reload(&a->queue, buf_str(&a->domain));
    end_order(a);
}

static void on_ari(void *user, const struct acme_ari_result *result)
{
    struct acme *a = user;
    struct store_read *read = NULL;
    json_t *record = NULL;
    const int64_t now_ms = now_wall_ms();
    const struct str domain = buf_str(&a->domain);
    if (result->error != NULL)
        log_info("acme", "cannot get renewal information (ARI): %s", result->error->msg);
    if (store_read_begin(a->options.store, &read, NULL) == ERR_OK) {
        record = acme_schedule_ari_entry(read, domain, result, now_ms);
        store_read_end(read);
    }
    if (record == NULL) {
        postpone(a, now_ms + ARI_RETRY_MS);
    } else {
        store(a,
              &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_ARI,
                                             .name = domain,
                                             .value = record,
                                             .ttl_ms = ARI_TTL_MS},
              on_ari_stored);
    }
    json_decref(record);
}

static void request_ari(struct acme *a, struct str id)
{
    const struct acme_ari_options options = {.loop = a->options.loop,
                                             .client = a->options.client,
                                             .directory = a->options.directory,
                                             .id = id,
                                             .done = on_ari,
                                             .user = a};
    a->ari = acme_ari_fetch(&options);
}

static void begin_attempt(struct acme *a, struct store_read *read, const json_t *domain)
{
    const struct str key = buf_str(&a->domain);
    a->names = json_deep_copy(json_object_get(domain, "patterns"));
    acme_hosts_init(&a->hosts, a->names);
    json_t *failure = acme_schedule_failure(read, &a->ca, key, a->names);
    a->failures = json_integer_value(json_object_get(failure, "count"));
    json_decref(failure);
    acme_schedule_id(read, key, domain, true, &a->replaces);
    a->certificate = acme_schedule_certificate(read, &a->ca, key);
    a->stored_account =
        system_entries_get(read, SYSTEM_ENTRIES_ACME_ACCOUNT, a->options.directory, NULL);
    open_account(a, a->stored_account);
}

/* Starts the ARI request or the order that is due. Returns false if the domain was deleted, or
 * another node has done the work. */
static bool begin_work(struct acme *a, struct store_read *read)
{
    const struct str key = buf_str(&a->domain);
    struct str value = {0};
    struct buf id;
    if (!store_get(read, STORE_RESOURCES, key, &value))
        return false;
    json_t *domain = json_text_parse(store_value_json(value), NULL);
    const struct acme_schedule due = acme_schedule_of(read, &a->ca, key, domain);
    const int64_t now_ms = now_wall_ms();
    buf_init(&id, ID_MAX);
    a->renew_ms = due.renew_ms;
    if (due.order_ms <= now_ms && json_is_true(json_object_get(domain, "acme")) &&
        !local_ca_covers_all(json_object_get(domain, "patterns"))) {
        begin_attempt(a, read, domain);
    } else if (due.poll_ms <= now_ms) {
        acme_schedule_id(read, key, domain, false, &id);
        request_ari(a, buf_str(&id));
    }
    buf_finish(&id);
    json_decref(domain);
    return a->account != NULL || a->ari != NULL;
}

/* --- the lease --- */

static void on_leased(void *user, bool taken)
{
    struct acme *a = user;
    struct store_read *read = NULL;
    if (!taken || store_read_begin(a->options.store, &read, NULL) != ERR_OK) {
        postpone(a, now_wall_ms() + LEASE_RETRY_MS);
        return;
    }
    const bool has_work = begin_work(a, read);
    store_read_end(read);
    if (!has_work) {
        acme_queue_reload(&a->queue, buf_str(&a->domain));
        end_order(a);
    }
}

/* The callback of a pending write still needs the attempt. */
static bool on_lease_lost(void *user)
{
    struct acme *a = user;
    if (a->writes > 0)
        return false;
    log_warn("acme", "another node has taken the order lease; this node abandons its order");
    postpone(a, now_wall_ms() + LEASE_RETRY_MS);
    return true;
}

/* --- scheduling --- */

/* Sets the timer. Due times are by the wall clock, which may jump: check every second. */
static void schedule(struct acme *a)
{
    const struct acme_queue_entry *w = acme_queue_first(&a->queue);
    if (a->domain.len > 0)
        return;
    a->due_ms = w != NULL ? w->due_ms : INT64_MAX;
    if (a->due_ms < a->paused_until_ms)
        a->due_ms = a->paused_until_ms;
    if (a->due_ms > now_wall_ms())
        acme_lease_release(a->lease);
    if (w != NULL && a->options.tls)
        timeout_set(&a->next, 0);
    else
        timeout_clear(&a->next);
}

static void on_next(struct timeout *t)
{
    struct acme *a = container_of(t, struct acme, next);
    if (a->due_ms > now_wall_ms()) {
        timeout_set(t, MS_PER_S);
        return;
    }
    const struct acme_queue_entry *w = acme_queue_next_due(&a->queue, now_wall_ms());
    if (w == NULL) {
        schedule(a);
        return;
    }
    (void)!buf_add(&a->domain, buf_str(&w->key)); /* store keys fit */
    acme_lease_take(a->lease);
}

struct acme *acme_create(const struct acme_options *options)
{
    struct acme *a = mem_alloc(sizeof(*a));
    const uint64_t hashes[] = {str_hash(options->directory), str_hash(options->email),
                               str_hash(options->eab_kid), str_hash(options->eab_hmac_key)};
    *a = (struct acme){.options = *options,
                       .ca = {.directory = options->directory,
                              .since_ms = now_wall_ms(),
                              .can_order = options->tls}};
    (void)snprintf(a->ca.settings, sizeof(a->ca.settings), "%016" PRIx64,
                   str_hash((struct str){(const char *)hashes, sizeof(hashes)}));
    a->lease = acme_lease_create(&(struct acme_lease_options){.loop = options->loop,
                                                              .store = options->store,
                                                              .engine = options->engine,
                                                              .node_id = options->node_id,
                                                              .on_taken = on_leased,
                                                              .on_lost = on_lease_lost,
                                                              .user = a});
    acme_queue_init(&a->queue, options->store, &a->ca);
    buf_init(&a->domain, STORE_KEY_MAX);
    buf_init(&a->replaces, ID_MAX);
    timeout_init(&a->next, options->loop, on_next);
    reload_queue(a);
    schedule(a);
    return a;
}

void acme_destroy(struct acme *a)
{
    if (a == NULL)
        return;
    acme_lease_destroy(a->lease);
    clear_order(a);
    acme_queue_finish(&a->queue);
    timeout_finish(&a->next);
    buf_finish(&a->replaces);
    buf_finish(&a->domain);
    a->destroyed = true;
    if (a->writes == 0)
        free(a);
}

void acme_applied(struct acme *a, const struct engine_applied *applied)
{
    bool changed = applied->reset;
    if (a == NULL)
        return;
    for (size_t i = 0; i < applied->key_count && !applied->reset; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct str domain = {0};
        if (k->table == STORE_ENTRIES &&
            system_entries_key_is(k->key, SYSTEM_ENTRIES_ACME_FAILURE, &domain)) {
            acme_queue_reload(&a->queue, domain);
            changed = true;
        }
        if (k->table != STORE_RESOURCES || !str_starts(k->key, ACME_DOMAIN_KEY_PREFIX))
            continue;
        changed = true;
        if (str_ends(k->key, STR("\0"))) {
            reload_queue(a);
            break;
        }
        acme_queue_reload(&a->queue, k->key);
    }
    if (applied->reset)
        reload_queue(a);
    if (changed)
        schedule(a);
}

/* --- requested retries --- */

struct retry {
    acme_retry_fn done;
    void *user;
};

static void on_retry_stored(void *user, const struct engine_result *result)
{
    struct retry *r = user;
    struct err e = result->error;
    if (result->outcome == ENGINE_CONFLICT)
        (void)err_set(&e, ERR_CONFLICT, "another attempt has just started or ended");
    r->done(r->user, result->outcome == ENGINE_COMMITTED ? NULL : &e, 0);
    free(r);
}

/* Returns the failure entry of the domain, or NULL with e set. */
static json_t *read_failure(const struct acme *a, struct store_read *read, struct str key,
                            struct err *e)
{
    char label[MODEL_LABEL_SIZE];
    struct str value = {0};
    if (!store_get(read, STORE_RESOURCES, key, &value)) {
        (void)err_set(e, ERR_NOT_FOUND, "%.*s not found", STR_ARG(label_of(key, label)));
        return NULL;
    }
    json_t *domain = json_text_parse(store_value_json(value), NULL);
    json_t *failure = NULL;
    if (!json_is_true(json_object_get(domain, "acme"))) {
        (void)err_set(e, ERR_CONFLICT, "%.*s does not use ACME", STR_ARG(label_of(key, label)));
    } else if (!a->options.tls) {
        (void)err_set(e, ERR_CONFLICT, "cannot order certificates: TLS is disabled (proxy.tls)");
    } else {
        failure = acme_schedule_failure(read, &a->ca, key, json_object_get(domain, "patterns"));
        if (failure == NULL)
            (void)err_set(e, ERR_CONFLICT, "%.*s has no failed order",
                          STR_ARG(label_of(key, label)));
    }
    json_decref(domain);
    return failure;
}

static void retry_domain(struct acme *a, struct store_read *read, struct str key, struct retry r)
{
    char when[NOW_RFC3339_SIZE];
    struct err e = {0};
    json_t *failure = read_failure(a, read, key, &e);
    const int64_t now_ms = now_wall_ms();
    const int64_t asked_ms = acme_failure_not_before(failure);
    const int64_t allowed_ms = asked_ms > a->paused_until_ms ? asked_ms : a->paused_until_ms;
    if (failure == NULL) {
        r.done(r.user, &e, 0);
    } else if (allowed_ms > now_ms) {
        now_rfc3339(allowed_ms, when);
        (void)err_set(&e, ERR_UNAVAILABLE, "the CA has asked for a pause until %s", when);
        r.done(r.user, &e, allowed_ms - now_ms);
    } else if (json_integer_value(json_object_get(failure, "nextAt")) <= now_ms) {
        r.done(r.user, NULL, 0); /* it is due or running */
    } else {
        struct system_entries_write w = {.kind = SYSTEM_ENTRIES_ACME_FAILURE,
                                         .name = key,
                                         .value = failure,
                                         .ttl_ms = MS_PER_DAY,
                                         .guarded = true};
        struct retry *pending = mem_alloc(sizeof(*pending));
        *pending = r;
        json_decref(system_entries_get(read, w.kind, key, &w.revision));
        acme_failure_make_due(read, key, failure);
        system_entries_write(a->options.engine, a->options.store, &w, on_retry_stored, pending);
    }
    json_decref(failure);
}

void acme_retry(struct acme *a, const struct model_ref *domain, acme_retry_fn done, void *user)
{
    struct store_read *read = NULL;
    struct err e = {0};
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    if (a == NULL)
        (void)err_set(&e, ERR_UNAVAILABLE, "the server is starting or stopping");
    else if (!model_key(&key, domain))
        (void)err_set(&e, ERR_NOT_FOUND, "domain not found");
    else if (store_read_begin(a->options.store, &read, &e) == ERR_OK)
        retry_domain(a, read, buf_str(&key), (struct retry){done, user});
    store_read_end(read);
    buf_finish(&key);
    if (e.code != ERR_OK)
        done(user, &e, 0);
}

/* The job (engine/job.h). */

static void *create_job(const struct job_env *env)
{
    const struct config *config = env->config;
    const struct acme_options options = {.loop = env->loop,
                                         .store = env->store,
                                         .engine = env->engine,
                                         .client = env->client,
                                         .node_id = str_of(config->node_id),
                                         .directory = str_of(config->acme.directory),
                                         .email = str_of(config->acme.email),
                                         .eab_kid = str_of(config->acme.eab_kid),
                                         .eab_hmac_key = str_of(config->acme.eab_hmac_key),
                                         .tls = config->proxy.tls.enabled};
    return getenv(ACME_OFF_VARIABLE) == NULL ? acme_create(&options) : NULL;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    acme_applied(job, applied);
}

static void destroy_job(void *job)
{
    acme_destroy(job);
}

const struct job_type acme_job = {
    .name = "acme",
    .start_when = JOB_START_READY,
    .stop_when = JOB_STOP_EARLY, /* needs the commit engine while it stops */
    .create = create_job,
    .applied = on_applied,
    .destroy = destroy_job,
};
