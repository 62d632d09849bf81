/* Members of a stored session:
 *   checkedAt  time of the last refresh
 *   retryAt    no refresh before this time; set after an outage
 *   outages    failed refreshes in a row
 *   lease      {"holder", "until"}
 *
 * A lease sets checkedAt so that no refresh is due before it expires. Once checkedAt has another
 * value, the lease is void. */
#include "proxy/policies/oidc/oidc_refresh_lease.h"

#include "core/base/backoff.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"

enum {
    RETRY_MAX_MS = 5 * MS_PER_MINUTE,
    STATUS_OK = 200,
    STATUS_BAD_REQUEST = 400,
    STATUS_UNAUTHORIZED = 401,
    STATUS_FORBIDDEN = 403,
    STATUS_TIMEOUT = 408,
    STATUS_TOO_MANY = 429,
};

/* Errors about the gateway's own credential or the provider's health, not about the token. Keycloak
 * reports a wrong client secret as 401 unauthorized_client. */
static bool is_outage_error(uint16_t status, struct str error)
{
    return str_eq(error, STR("invalid_client")) || str_eq(error, STR("server_error")) ||
           str_eq(error, STR("temporarily_unavailable")) ||
           (status == STATUS_UNAUTHORIZED && str_eq(error, STR("unauthorized_client")));
}

enum oidc_refresh_lease_outcome oidc_refresh_lease_classify(uint16_t status, const json_t *body)
{
    const struct str error = json_text_member(body, "error");
    const bool is_client_error =
        status / 100 == 4 && status != STATUS_TIMEOUT && status != STATUS_TOO_MANY;
    if ((status != STATUS_OK && !is_client_error) || is_outage_error(status, error))
        return OIDC_REFRESH_LEASE_OUTAGE;
    if (error.len > 0) /* some providers send errors with status 200 */
        return OIDC_REFRESH_LEASE_REJECTED;
    if (status == STATUS_OK)
        return json_is_object(body) ? OIDC_REFRESH_LEASE_GRANTED : OIDC_REFRESH_LEASE_OUTAGE;
    /* Other statuses without an OAuth error, such as 404, come from a proxy without a backend. */
    return status == STATUS_BAD_REQUEST || status == STATUS_UNAUTHORIZED ||
                   status == STATUS_FORBIDDEN
               ? OIDC_REFRESH_LEASE_REJECTED
               : OIDC_REFRESH_LEASE_OUTAGE;
}

static const json_t *lease_of(const json_t *session)
{
    const json_t *lease = json_object_get(session, "lease");
    return json_get_int(lease, "until") - OIDC_REFRESH_LEASE_MIN_MS ==
                   json_get_int(session, "checkedAt")
               ? lease
               : NULL;
}

int64_t oidc_refresh_lease_due_ms(const json_t *session, int64_t interval_ms)
{
    if (lease_of(session) != NULL)
        return 0;
    const int64_t due_ms = json_get_int(session, "checkedAt") + interval_ms;
    const int64_t retry_ms = json_get_int(session, "retryAt");
    return due_ms > retry_ms ? due_ms : retry_ms;
}

struct str oidc_refresh_lease_holder(const json_t *session)
{
    return json_text_member(lease_of(session), "holder");
}

int64_t oidc_refresh_lease_end_ms(const json_t *session)
{
    return json_get_int(lease_of(session), "until");
}

static void reset(json_t *session, int64_t checked_ms)
{
    (void)json_object_del(session, "lease");
    (void)json_object_del(session, "retryAt");
    json_put_int(session, "checkedAt", checked_ms);
}

void oidc_refresh_lease_take(json_t *session, const char *holder, int64_t until_ms)
{
    reset(session, until_ms - OIDC_REFRESH_LEASE_MIN_MS);
    json_put(session, "lease",
             json_pack("{s:s, s:I}", "holder", holder, "until", (json_int_t)until_ms));
}

void oidc_refresh_lease_succeed(json_t *session, int64_t now_ms)
{
    reset(session, now_ms);
    (void)json_object_del(session, "outages");
}

void oidc_refresh_lease_postpone(json_t *session, int64_t now_ms, int64_t retry_after_ms)
{
    const int64_t outages = json_get_int(session, "outages") + 1;
    const int64_t backoff_ms = backoff_doubled(outages, OIDC_REFRESH_LEASE_RETRY_MS, RETRY_MAX_MS);
    const int64_t pause_ms = retry_after_ms > backoff_ms ? retry_after_ms : backoff_ms;
    reset(session, 0);
    json_put_int(session, "outages", outages);
    json_put_int(session, "retryAt", now_ms + pause_ms);
}
