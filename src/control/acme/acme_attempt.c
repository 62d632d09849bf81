/* Steps of an order:
 *
 *   1. Load or generate the account key, and open the account.
 *   2. Order the certificate; challenge responses are published through the store or the DNS
 *      provider. If hosts fail, order again with the other challenge type, and then without them
 *      (acme_hosts.h).
 *   3. Store the certificate, which the workers use at once.
 *
 * An order leaves its DNS records to the domain's next attempt, which is then due at once. */
#include "control/acme/acme_attempt.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "control/acme/acme.h"
#include "control/acme/acme_account.h"
#include "control/acme/acme_ari.h"
#include "control/acme/acme_cleanup.h"
#include "control/acme/acme_client.h"
#include "control/acme/acme_dns.h"
#include "control/acme/acme_hosts.h"
#include "control/acme/acme_order.h"
#include "control/acme/acme_records.h"
#include "control/acme/acme_schedule.h"
#include "control/acme/acme_wildcard.h"
#include "core/base/backoff.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/acme_key.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/certificate_request.h"
#include "core/codec/x509/local_ca.h"
#include "state/change/kv/system_entries.h"

enum {
    STORE_RETRY_MS = 20 * MS_PER_MINUTE, /* after a result could not be stored */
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

enum cause {
    CAUSE_ORDER,
    CAUSE_HOSTS,  /* the CA works, but some hosts fail */
    CAUSE_OUTAGE, /* of the CA */
};

struct acme_attempt {
    struct acme_attempt_env *env;
    const struct acme_options *options;
    bool destroyed;    /* freed once the pending writes complete */
    unsigned writes;   /* writes whose result is pending */
    struct buf domain; /* store key of the domain */
    json_t *resource;  /* its JSON; NULL: deleted */
    json_t *names;     /* its patterns; borrowed */
    struct acme_hosts hosts;
    json_t *certificate;    /* the entry to replace */
    json_t *stored_account; /* also if it is no longer used */
    int64_t renew_ms;       /* of that certificate */
    int64_t failures;       /* earlier attempts in a row, without outages */
    int64_t outages;        /* those that found the CA down, since the last other one */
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
    /* With a DNS provider: */
    struct model_resource *decoded; /* the domain of an order */
    json_t *records;                /* the entry of acme_records.h */
    struct acme_dns *dns;           /* while the order waits for it */
    struct acme_cleanup *cleanup;
};

static void begin_order(struct acme_attempt *a);
static void open_account(struct acme_attempt *a, const json_t *stored);

static struct str label_of(struct str key, char out[MODEL_LABEL_SIZE])
{
    struct model_ref ref;
    if (!model_key_parse(key, &ref))
        return STR("?");
    model_ref_label(&ref, out);
    return str_of(out);
}

static void close_account(struct acme_attempt *a)
{
    acme_dns_destroy(a->dns);
    acme_order_destroy(a->order);
    acme_account_destroy(a->account);
    acme_client_destroy(a->acme_client);
    acme_key_destroy(a->account_key);
    a->dns = NULL;
    a->order = NULL;
    a->account = NULL;
    a->acme_client = NULL;
    a->account_key = NULL;
}

void acme_attempt_destroy(struct acme_attempt *a)
{
    close_account(a);
    acme_ari_destroy(a->ari);
    acme_cleanup_destroy(a->cleanup);
    acme_hosts_finish(&a->hosts);
    model_destroy(a->decoded);
    json_decref(a->resource);
    json_decref(a->records);
    json_decref(a->certificate);
    json_decref(a->stored_account);
    buf_finish(&a->replaces);
    buf_finish(&a->domain);
    a->destroyed = true;
    if (a->writes == 0)
        free(a);
}

/* Frees a, like postpone(). */
static void end(struct acme_attempt *a)
{
    a->env->on_ended(a->env->user, a, 0);
}

static void store(struct acme_attempt *a, const struct system_entries_write *w, engine_done_fn done)
{
    a->writes += done != NULL;
    system_entries_write(a->options->engine, a->options->store, w, done, a);
}

/* Every write callback calls this first. Returns false if the attempt was destroyed. */
static bool complete_write(struct acme_attempt *a)
{
    a->writes--;
    if (!a->destroyed)
        return true;
    if (a->writes == 0)
        free(a);
    return false;
}

/* Ends the attempt and postpones the domain until due_ms. */
static void postpone(struct acme_attempt *a, int64_t due_ms)
{
    a->env->on_ended(a->env->user, a, due_ms);
}

/* The attempt ends with this write. */
static void on_result_stored(void *user, const struct engine_result *result)
{
    struct acme_attempt *a = user;
    if (complete_write(a))
        postpone(a, result->outcome == ENGINE_COMMITTED ? 0 : a->retry_ms);
}

/* Ends the attempt with a backoff. */
static void back_off(struct acme_attempt *a, const struct err *why, uint64_t retry_after_s,
                     enum cause cause)
{
    char label[MODEL_LABEL_SIZE];
    char when[NOW_RFC3339_SIZE];
    const struct str domain = buf_str(&a->domain);
    const int64_t now_ms = now_wall_ms();
    const bool only_hosts = cause == CAUSE_HOSTS;
    const int64_t outages = cause == CAUSE_OUTAGE ? a->outages + 1 : 0;
    const int64_t failures = cause == CAUSE_OUTAGE ? a->failures : a->failures + 1;
    const int64_t backoff_ms = outages > 0 ? backoff_doubled(outages, MS_PER_MINUTE, MS_PER_HOUR)
                                           : acme_schedule_backoff_ms(failures);
    const int64_t asked_ms = (int64_t)retry_after_s * MS_PER_S;
    a->retry_ms = now_ms + (backoff_ms > asked_ms ? backoff_ms : asked_ms);
    json_t *failure =
        json_pack("{s:I, s:I, s:o, s:O, s:s, s:I, s:I, s:I}", "count", (json_int_t)failures,
                  "nextAt", (json_int_t)a->retry_ms, "error", json_text_string(str_of(why->msg)),
                  "names", a->names, "settings", a->env->ca->settings, "hostsFailedAt",
                  (json_int_t)(only_hosts ? now_ms : 0), "failedAt", (json_int_t)now_ms,
                  "notBefore", (json_int_t)(asked_ms > 0 ? now_ms + asked_ms : 0));
    json_put_int(failure, "outages", outages);
    json_put_shared(failure, "dns01", json_object_get(a->resource, "dns01")); /* unless NULL */
    store(a,
          &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_FAILURE,
                                         .name = domain,
                                         .value = failure,
                                         .ttl_ms = (uint64_t)(a->retry_ms - now_ms) + MS_PER_DAY},
          on_result_stored);
    json_decref(failure);
    now_rfc3339(a->retry_ms, when);
    log_warn("acme", "no certificate for %s%.*s: %s; next attempt at %s",
             only_hosts ? "some hosts of " : "", STR_ARG(label_of(domain, label)), why->msg, when);
}

static void fail(struct acme_attempt *a, const struct err *why, uint64_t retry_after_s)
{
    back_off(a, why, retry_after_s, CAUSE_ORDER);
}

static void fail_hosts(struct acme_attempt *a)
{
    struct err why = {0};
    acme_hosts_describe(&a->hosts, &why);
    back_off(a, &why, 0, CAUSE_HOSTS);
}

/* Delays all domains, for at most a day. */
static void pause_ca(struct acme_attempt *a, uint64_t retry_after_s)
{
    const int64_t seconds = retry_after_s < S_PER_DAY ? (int64_t)retry_after_s : S_PER_DAY;
    a->env->paused_until_ms = now_wall_ms() + seconds * MS_PER_S;
}

static void on_stored(void *user, const struct engine_result *result)
{
    struct acme_attempt *a = user;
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
    end(a);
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

static void store_certificate(struct acme_attempt *a, const struct acme_result *result)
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
                  "directory", json_text_string(a->options->directory), "account",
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
static bool wants_partial(const struct acme_attempt *a)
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
static void order_again(struct acme_attempt *a, const struct err *why, size_t tried_alpn)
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

static void replace_account(struct acme_attempt *a)
{
    log_info("acme", "the ACME server no longer accepts the account: creating a new one");
    close_account(a);
    open_account(a, NULL);
}

static void on_account_checked(void *user, const struct acme_response *response)
{
    struct acme_attempt *a = user;
    if (acme_account_is_closed(response))
        replace_account(a);
    else
        fail(a, &a->refusal, response->retry_after_s);
}

static void on_ordered(void *user, const struct acme_result *result)
{
    struct acme_attempt *a = user;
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
        const bool has_failed_hosts = tried_alpn > 0 || json_object_size(a->hosts.missing) > 0;
        back_off(a, result->error, result->retry_after_s,
                 result->is_outage && !has_failed_hosts ? CAUSE_OUTAGE : CAUSE_ORDER);
    }
}

static void on_published(void *user, const struct engine_result *result)
{
    struct acme_attempt *a = user;
    if (complete_write(a))
        acme_order_published(a->order, result->outcome == ENGINE_COMMITTED ? NULL : &result->error);
}

static void publish(void *user, const struct acme_challenge *c)
{
    struct acme_attempt *a = user;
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

static void store_records(struct acme_attempt *a, const json_t *entry, engine_done_fn done)
{
    store(a,
          &(struct system_entries_write){
              .kind = SYSTEM_ENTRIES_ACME_RECORDS, .name = buf_str(&a->domain), .value = entry},
          done);
}

static void on_records_stored(void *user, const struct engine_result *result)
{
    struct acme_attempt *a = user;
    if (complete_write(a))
        acme_dns_saved(a->dns, result->outcome == ENGINE_COMMITTED ? NULL : &result->error);
}

static void save_records(void *user)
{
    struct acme_attempt *a = user;
    store_records(a, a->records, on_records_stored);
}

static void on_presented(void *user, json_t *failed)
{
    struct acme_attempt *a = user;
    json_incref(failed);
    acme_dns_destroy(a->dns);
    a->dns = NULL;
    acme_order_presented(a->order, failed);
    json_decref(failed);
}

static void present(void *user, json_t *records)
{
    struct acme_attempt *a = user;
    a->dns = acme_dns_begin(&(struct acme_dns_options){.acme = a->options,
                                                       .provider = a->env->provider,
                                                       .domain = buf_str(&a->domain),
                                                       .settings = &a->decoded->domain.dns01,
                                                       .entry = a->records,
                                                       .records = records,
                                                       .save = save_records,
                                                       .done = on_presented,
                                                       .user = a});
    a->env->on_waiting(a->env->user);
}

static void begin_order(struct acme_attempt *a)
{
    /* Only the account that ordered a certificate may replace it. */
    const struct str issued_to = json_text_member(a->certificate, "account");
    const bool replaces = a->certificate != NULL && a->registered &&
                          (issued_to.len == 0 || str_eq(issued_to, acme_account_url(a->account)));
    const struct acme_order_options options = {
        .loop = a->options->loop,
        .acme_client = a->acme_client,
        .key = a->account_key,
        .url = acme_account_new_order_url(a->account),
        .names = a->hosts.names,
        .n = a->hosts.n,
        .alpn_names = a->hosts.alpn,
        .replaces = replaces && a->orders == 0 ? buf_str(&a->replaces) : STR(""),
        .publish = publish,
        .present = a->hosts.uses_dns ? present : NULL,
        .done = on_ordered,
        .user = a};
    acme_order_destroy(a->order);
    a->orders++;
    a->order = acme_order_begin(&options);
}

/* Stores a new account, or the settings that an existing one now has. */
static void save_account(struct acme_attempt *a)
{
    struct buf pem;
    json_t *value = a->registered ? json_copy(a->stored_account) : json_object();
    buf_init(&pem, PEM_MAX);
    if (!a->registered && acme_key_write(a->account_key, &pem)) {
        const bool records =
            a->stored_account == NULL || json_get_bool(a->stored_account, "recordsIssuer");
        json_put_str(value, "key", buf_str(&pem));
        json_put_str(value, "account", acme_account_url(a->account));
        json_put_bool(value, "recordsIssuer", records);
    }
    if (json_object_get(value, "eabKid") == NULL)
        json_put_str(value, "eabKid", a->options->eab_kid);
    if (acme_account_has_contact(a->account))
        json_put_str(value, "email", a->options->email);
    if (json_equal(value, a->stored_account) == 0) {
        store(a,
              &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_ACCOUNT,
                                             .name = a->options->directory,
                                             .value = value},
              NULL);
    }
    json_decref(value);
    buf_finish(&pem);
}

static void on_account(void *user, const struct acme_response *failure)
{
    struct acme_attempt *a = user;
    if (failure != NULL) {
        pause_ca(a, failure->retry_after_s);
        back_off(a, failure->error, failure->retry_after_s,
                 failure->is_transient ? CAUSE_OUTAGE : CAUSE_ORDER);
        return;
    }
    save_account(a);
    begin_order(a);
}

/* Another eab_kid means another account. An account outlives the removal of its credentials, and
 * one of 0.1.0 is assumed to have the current ones: some CAs accept them only once. */
static bool fits_credentials(const struct acme_attempt *a, const json_t *stored)
{
    return a->options->eab_kid.len == 0 || json_object_get(stored, "eabKid") == NULL ||
           str_eq(json_text_member(stored, "eabKid"), a->options->eab_kid);
}

/* Registers a new account if stored is NULL or unusable. */
static void open_account(struct acme_attempt *a, const json_t *stored)
{
    a->account_key =
        fits_credentials(a, stored) ? acme_key_read(json_text_member(stored, "key")) : NULL;
    a->registered = a->account_key != NULL;
    if (!a->registered)
        a->account_key = acme_key_generate();
    a->acme_client = acme_client_create(a->options->loop, a->options->client, a->account_key);
    const struct acme_account_options options = {
        .acme_client = a->acme_client,
        .key = a->account_key,
        .directory = a->options->directory,
        .email = a->options->email,
        .eab_kid = a->options->eab_kid,
        .eab_hmac_key = a->options->eab_hmac_key,
        .account_url = a->registered ? json_text_member(stored, "account") : STR(""),
        .update_contact = !str_eq(json_text_member(stored, "email"), a->options->email),
        .done = on_account,
        .user = a};
    a->account = acme_account_open(&options);
}

/* --- renewal information (ARI) --- */

static void on_ari(void *user, const struct acme_ari_result *result)
{
    struct acme_attempt *a = user;
    struct store_read *read = NULL;
    json_t *record = NULL;
    const int64_t now_ms = now_wall_ms();
    const struct str domain = buf_str(&a->domain);
    if (result->error != NULL)
        log_info("acme", "cannot get renewal information (ARI): %s", result->error->msg);
    if (store_read_begin(a->options->store, &read, NULL) == ERR_OK) {
        record = acme_schedule_ari_entry(read, domain, result, now_ms);
        if (store_read_end(read, NULL) != ERR_OK) {
            json_decref(record);
            record = NULL;
        }
    }
    a->retry_ms = now_ms + STORE_RETRY_MS;
    if (record == NULL) {
        postpone(a, a->retry_ms);
    } else {
        store(a,
              &(struct system_entries_write){.kind = SYSTEM_ENTRIES_ACME_ARI,
                                             .name = domain,
                                             .value = record,
                                             .ttl_ms = ARI_TTL_MS},
              on_result_stored);
    }
    json_decref(record);
}

static void request_ari(struct acme_attempt *a, struct str id)
{
    const struct acme_ari_options options = {.loop = a->options->loop,
                                             .client = a->options->client,
                                             .directory = a->options->directory,
                                             .id = id,
                                             .done = on_ari,
                                             .user = a};
    a->ari = acme_ari_fetch(&options);
}

/* --- DNS cleanup --- */

static void on_cleaned(void *user, const struct err *e)
{
    struct acme_attempt *a = user;
    const bool goes_on = e != NULL && acme_records_fail(a->records, e);
    a->retry_ms = now_wall_ms() + STORE_RETRY_MS;
    store_records(a, goes_on ? a->records : NULL, on_result_stored);
}

static void begin_cleanup(struct acme_attempt *a)
{
    a->cleanup = acme_cleanup_begin(&(struct acme_cleanup_options){.provider = a->env->provider,
                                                                   .domain = buf_str(&a->domain),
                                                                   .entry = a->records,
                                                                   .done = on_cleaned,
                                                                   .user = a});
}

/* --- choosing the work --- */

/* Returns the domain's JSON text, which is empty if it was deleted. */
static struct str read_domain(struct store_read *read, struct str key)
{
    struct str value = {0};
    return store_get(read, STORE_RESOURCES, key, &value) ? store_value_json(value) : STR("");
}

static void begin_ordering(struct acme_attempt *a, struct store_read *read)
{
    const struct str key = buf_str(&a->domain);
    if (json_object_get(a->resource, "dns01") != NULL) {
        a->decoded = model_decode_stored(MODEL_DOMAIN, read_domain(read, key), &a->refusal);
        a->records = acme_records_for_order(read, key, a->resource);
    }
    acme_hosts_init(&a->hosts, a->names, a->decoded != NULL);
    json_t *failure = acme_schedule_failure(read, a->env->ca, key, a->resource);
    a->failures = json_get_int(failure, "count");
    a->outages = json_get_int(failure, "outages");
    json_decref(failure);
    acme_schedule_id(read, key, a->resource, true, &a->replaces);
    a->certificate = acme_schedule_certificate(read, a->env->ca, key);
    a->stored_account =
        system_entries_get(read, SYSTEM_ENTRIES_ACME_ACCOUNT, a->options->directory, NULL);
    if (store_read_error(read, NULL) == ERR_OK) /* or it would replace the account */
        open_account(a, a->stored_account);
}

/* Handshakes then find the wildcard's certificate. */
static void drop_certificate(struct acme_attempt *a)
{
    char label[MODEL_LABEL_SIZE];
    const struct str key = buf_str(&a->domain);
    log_info("acme", "%.*s now uses the wildcard certificate", STR_ARG(label_of(key, label)));
    a->retry_ms = now_wall_ms() + STORE_RETRY_MS;
    store(a, &(struct system_entries_write){.kind = SYSTEM_ENTRIES_CERTIFICATE, .name = key},
          on_result_stored);
}

/* Starts the order or the ARI request that is due, if any. */
static void begin_with_ca(struct acme_attempt *a, struct store_read *read)
{
    const struct str key = buf_str(&a->domain);
    const struct acme_schedule due = acme_schedule_of(read, a->env->ca, key, a->resource);
    const int64_t now_ms = now_wall_ms();
    const struct acme_wildcard wildcard = acme_wildcard_of(read, a->env->ca, key, a->resource);
    struct buf id;
    if (wildcard.idle_until_ms > 0 || store_read_error(read, NULL) != ERR_OK)
        return;
    buf_init(&id, ID_MAX);
    a->renew_ms = due.renew_ms;
    if (due.order_ms <= now_ms && wildcard.replaces_own) {
        drop_certificate(a);
    } else if (due.order_ms <= now_ms && json_get_bool(a->resource, "acme") &&
               !local_ca_covers_all(a->names)) {
        begin_ordering(a, read);
    } else if (due.poll_ms <= now_ms) {
        acme_schedule_id(read, key, a->resource, false, &id);
        request_ari(a, buf_str(&id));
    }
    buf_finish(&id);
}

struct acme_attempt *acme_attempt_begin(struct acme_attempt_env *env, struct store_read *read,
                                        struct str key)
{
    struct acme_attempt *a = mem_alloc(sizeof(*a));
    *a = (struct acme_attempt){.env = env, .options = env->options};
    buf_init(&a->domain, STORE_KEY_MAX);
    buf_init(&a->replaces, ID_MAX);
    (void)!buf_add(&a->domain, key); /* store keys fit */
    a->resource = json_text_parse(read_domain(read, key), NULL);
    a->names = json_object_get(a->resource, "patterns");
    a->records = acme_records_for_cleanup(read, key, a->resource);
    if (a->records != NULL && store_read_error(read, NULL) == ERR_OK)
        begin_cleanup(a);
    else if (a->resource != NULL)
        begin_with_ca(a, read);
    if (a->cleanup != NULL || a->account != NULL || a->ari != NULL || a->writes > 0)
        return a;
    acme_attempt_destroy(a);
    return NULL;
}

struct str acme_attempt_key(const struct acme_attempt *a)
{
    return buf_str(&a->domain);
}

bool acme_attempt_is_waiting(const struct acme_attempt *a)
{
    return a->dns != NULL || a->cleanup != NULL;
}

bool acme_attempt_is_outdated(const struct acme_attempt *a, struct store_read *read)
{
    if (!a->hosts.uses_dns)
        return false;
    json_t *now = json_text_parse(read_domain(read, buf_str(&a->domain)), NULL);
    const bool is_same =
        json_equal(json_object_get(now, "dns01"), json_object_get(a->resource, "dns01")) != 0 &&
        acme_hosts_equal(json_object_get(now, "patterns"), a->names);
    json_decref(now);
    return !is_same;
}
