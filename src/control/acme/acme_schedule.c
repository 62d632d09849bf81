/* A SYSTEM_ENTRIES_ACME_ARI entry is {"of": the certificate's renewAt, "renewAt": ms, "askAt": ms,
 * "window": [ms, ms]}. window is missing if the server suggests none. The entry applies only while
 * "of" matches the current certificate.
 *
 * A SYSTEM_ENTRIES_CERTIFICATE entry also has these members, unless 0.1.0 wrote it:
 *   "directory", "account"  who issued it, and to whom
 *   "issuedAt"              ms
 *   "early"                 how many certificates in a row were replaced soon after their issue
 *   "missing"               name -> reason, for those of "names" that it lacks
 *
 * A SYSTEM_ENTRIES_ACME_FAILURE entry may also have:
 *   "dns01"      that field of the domain
 *   "failedAt"   ms
 *   "outages"    how many of the last attempts found the CA down; "count" leaves them out
 *   "notBefore"  ms, from the CA's Retry-After; 0: none
 *   "retryOf"    after a requested retry: the certificate's "issuedAt" at that time, or 0 */
#include "control/acme/acme_schedule.h"

#include <sys/random.h>

#include "control/acme/acme_ari.h"
#include "control/acme/acme_hosts.h"
#include "core/base/backoff.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/x509/certificate_request.h"
#include "state/change/kv/system_entries.h"

enum {
    POLL_DEFAULT_S = 6 * 3600,
    BACKOFF_MIN_MS = 20 * MS_PER_MINUTE,
    BACKOFF_MAX_MS = MS_PER_DAY,
    EARLY_PAUSE_FACTOR = 2, /* at most two days: Let's Encrypt allows five duplicates a week */
};

/* The stored entries of a domain; each may be NULL. */
struct entries {
    json_t *certificate; /* for the domain's current names */
    json_t *renewal;     /* for that certificate */
    json_t *failure;
};

static json_t *get(struct store_read *read, enum system_entries_kind kind, struct str key,
                   const json_t *domain)
{
    json_t *entry = system_entries_get(read, kind, key, NULL);
    if (domain == NULL ||
        acme_hosts_equal(json_object_get(domain, "patterns"), json_object_get(entry, "names")))
        return entry;
    json_decref(entry);
    return NULL;
}

/* If domain is NULL, entries for any names match. */
static struct entries load_entries(struct store_read *read, struct str key, const json_t *domain)
{
    struct entries k = {.certificate = get(read, SYSTEM_ENTRIES_CERTIFICATE, key, domain),
                        .renewal = get(read, SYSTEM_ENTRIES_ACME_ARI, key, NULL),
                        .failure = get(read, SYSTEM_ENTRIES_ACME_FAILURE, key, domain)};
    if (k.certificate == NULL ||
        json_get_int(k.renewal, "of") != json_get_int(k.certificate, "renewAt")) {
        json_decref(k.renewal);
        k.renewal = NULL;
    }
    return k;
}

static void free_entries(struct entries *k)
{
    json_decref(k->certificate);
    json_decref(k->renewal);
    json_decref(k->failure);
}

int64_t acme_schedule_backoff_ms(int64_t failures)
{
    return backoff_doubled(failures, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
}

json_t *acme_schedule_failure(struct store_read *read, const struct acme_schedule_ca *ca,
                              struct str key, const json_t *domain)
{
    json_t *entry = system_entries_get(read, SYSTEM_ENTRIES_ACME_FAILURE, key, NULL);
    const json_t *dns01 = json_object_get(domain, "dns01");
    const json_t *tried = json_object_get(entry, "dns01");
    const json_t *settings = json_object_get(entry, "settings");
    if (acme_hosts_equal(json_object_get(domain, "patterns"), json_object_get(entry, "names")) &&
        (dns01 == tried || json_equal(dns01, tried) != 0) &&
        (settings == NULL || str_eq(json_text_str(settings), str_of(ca->settings))))
        return entry;
    json_decref(entry);
    return NULL;
}

/* A certificate that is newer than this process stays: otherwise two nodes with different
 * directories would replace each other's for ever. One that 0.1.0 stored is from this directory if
 * 0.1.0 had an account there. */
static bool is_foreign(struct store_read *read, const struct acme_schedule_ca *ca,
                       const json_t *certificate)
{
    const json_t *directory = json_object_get(certificate, "directory");
    if (directory != NULL) {
        return !str_eq(json_text_str(directory), ca->directory) &&
               json_get_int(certificate, "issuedAt") <= ca->since_ms;
    }
    json_t *account = system_entries_get(read, SYSTEM_ENTRIES_ACME_ACCOUNT, ca->directory, NULL);
    const bool foreign = account == NULL || json_get_bool(account, "recordsIssuer");
    json_decref(account);
    return foreign;
}

json_t *acme_schedule_certificate(struct store_read *read, const struct acme_schedule_ca *ca,
                                  struct str key)
{
    json_t *entry = system_entries_get(read, SYSTEM_ENTRIES_CERTIFICATE, key, NULL);
    if (entry == NULL || !is_foreign(read, ca, entry))
        return entry;
    json_decref(entry);
    return NULL;
}

void acme_schedule_add_times(json_t *certificate, const json_t *before,
                             const struct certificate_request_renewal_info *facts, int64_t now_ms)
{
    const int64_t issued_ms = json_get_int(before, "issuedAt");
    const bool is_early =
        issued_ms > 0 && now_ms - issued_ms < (json_get_int(before, "renewAt") - issued_ms) / 2;
    int64_t renew_ms = facts->not_before_ms + (facts->not_after_ms - facts->not_before_ms) / 3 * 2;
    if (renew_ms <= now_ms + MS_PER_MINUTE) /* a wrong clock, or a backdated certificate */
        renew_ms = now_ms + (facts->not_after_ms - now_ms) / 2;
    /* ARI entries identify a certificate by this time, but two may have the same validity. */
    const int64_t replaced_ms = json_get_int(before, "renewAt");
    if (renew_ms <= replaced_ms && replaced_ms - renew_ms < MS_PER_S)
        renew_ms = replaced_ms + 1;
    json_put_int(certificate, "renewAt", renew_ms);
    json_put_int(certificate, "issuedAt", now_ms);
    json_put_int(certificate, "early", is_early ? json_get_int(before, "early") + 1 : 0);
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* The CA may have one certificate replaced at once. If it goes on asking, the pauses grow. */
static int64_t renewal_time(const struct entries *k)
{
    const int64_t default_ms = json_get_int(k->certificate, "renewAt");
    const int64_t early = json_get_int(k->certificate, "early");
    const int64_t pause_ms = early > 0 ? EARLY_PAUSE_FACTOR * acme_schedule_backoff_ms(early) : 0;
    if (k->renewal == NULL)
        return default_ms;
    return later(json_get_int(k->renewal, "renewAt"),
                 earlier(json_get_int(k->certificate, "issuedAt") + pause_ms, default_ms));
}

struct acme_schedule acme_schedule_of(struct store_read *read, const struct acme_schedule_ca *ca,
                                      struct str key, const json_t *domain)
{
    struct entries k = load_entries(read, key, domain);
    json_t *failure = acme_schedule_failure(read, ca, key, domain);
    struct acme_schedule due = {.poll_ms = INT64_MAX};
    if (k.certificate != NULL && !is_foreign(read, ca, k.certificate)) {
        due.renew_ms = renewal_time(&k);
        due.poll_ms = json_get_int(k.renewal, "askAt");
    }
    due.order_ms = due.renew_ms;
    if (json_object_size(json_object_get(k.certificate, "missing")) > 0)
        due.order_ms =
            earlier(due.order_ms, json_get_int(k.certificate, "issuedAt") + BACKOFF_MIN_MS);
    due.order_ms = later(due.order_ms, json_get_int(failure, "nextAt"));
    /* The backoff of failing hosts does not delay the renewal of the others. */
    const int64_t hosts_failed_ms = json_get_int(failure, "hostsFailedAt");
    if (hosts_failed_ms > 0 && hosts_failed_ms < due.renew_ms)
        due.order_ms = earlier(due.order_ms, due.renew_ms);
    /* A requested retry is over once it has replaced the certificate. */
    if (json_object_get(failure, "retryOf") != NULL &&
        json_get_int(failure, "retryOf") == json_get_int(k.certificate, "issuedAt"))
        due.order_ms = earlier(due.order_ms, json_get_int(failure, "nextAt"));
    json_decref(failure);
    free_entries(&k);
    return due;
}

void acme_schedule_id(struct store_read *read, struct str key, const json_t *domain, bool for_order,
                      struct buf *id)
{
    struct entries k = load_entries(read, key, domain);
    struct certificate_request_renewal_info facts;
    /* After a failed order, omit "replaces": it may have been the cause. */
    const bool is_usable =
        !for_order || (k.failure == NULL && json_object_get(k.renewal, "window"));
    if (is_usable && k.certificate != NULL &&
        certificate_request_renewal_info(json_text_member(k.certificate, "cert"), &facts))
        (void)!buf_add(id, str_of(facts.id));
    free_entries(&k);
}

/* Picks a random time in the window to spread the load, and keeps it while the window is
 * unchanged. */
static int64_t pick_renewal_time(const json_t *before, const struct acme_ari_result *ari)
{
    const json_t *window = json_object_get(before, "window");
    uint64_t random = 0;
    if (json_integer_value(json_array_get(window, 0)) == ari->begins_ms &&
        json_integer_value(json_array_get(window, 1)) == ari->ends_ms)
        return json_get_int(before, "renewAt");
    (void)!getrandom(&random, sizeof(random), 0);
    return ari->begins_ms + (int64_t)(random % (uint64_t)(ari->ends_ms - ari->begins_ms));
}

json_t *acme_schedule_ari_entry(struct store_read *read, struct str key,
                                const struct acme_ari_result *ari, int64_t now_ms)
{
    struct entries k = load_entries(read, key, NULL);
    struct certificate_request_renewal_info facts = {0};
    json_t *record = NULL;
    if (k.certificate != NULL &&
        certificate_request_renewal_info(json_text_member(k.certificate, "cert"), &facts)) {
        const int64_t default_ms = json_get_int(k.certificate, "renewAt");
        uint64_t retry_after_s = ari->retry_after_s == 0 ? POLL_DEFAULT_S : ari->retry_after_s;
        retry_after_s = retry_after_s < S_PER_MINUTE ? S_PER_MINUTE
                        : retry_after_s > S_PER_DAY  ? S_PER_DAY
                                                     : retry_after_s;
        int64_t renew_ms = ari->has_window ? pick_renewal_time(k.renewal, ari) : default_ms;
        if (ari->error != NULL && k.renewal != NULL)
            renew_ms = json_get_int(k.renewal, "renewAt");
        const int64_t poll_ms = now_ms + (int64_t)retry_after_s * MS_PER_S;
        if (renew_ms >= facts.not_after_ms)
            renew_ms = default_ms;
        record = json_pack("{s:I, s:I, s:I}", "of", (json_int_t)default_ms, "renewAt",
                           (json_int_t)renew_ms, "askAt", (json_int_t)poll_ms);
        if (ari->has_window) {
            json_put(record, "window",
                     json_pack("[I, I]", (json_int_t)ari->begins_ms, (json_int_t)ari->ends_ms));
        } else if (ari->error != NULL && json_object_get(k.renewal, "window") != NULL) {
            json_put_shared(record, "window", json_object_get(k.renewal, "window"));
        }
    }
    free_entries(&k);
    return record;
}
