#include "config/model/fields/expiry.h"

#include "config/model/model.h"
#include "core/base/now.h"
#include "core/base/time_units.h"

#define DAYS_MAX 36500

static bool read_duration(struct str text, int64_t *ret_ms)
{
    int64_t ns = 0;
    if (!model_duration_parse(text, &ns) || ns <= 0 ||
        (str_contains(text, STR("d")) && ns > DAYS_MAX * NS_PER_DAY))
        return false;
    *ret_ms = (int64_t)model_ns_to_ms(ns);
    return true;
}

bool expiry_read(struct str text, int64_t now_ms, int64_t *ret)
{
    int64_t ms = 0;
    if (now_parse_rfc3339(text, NOW_PARSE_DATE, ret))
        return true;
    if (!read_duration(text, &ms))
        return false;
    *ret = now_ms + ms;
    return true;
}

enum err_code expiry_check(struct str text, struct err *e)
{
    int64_t ms = 0;
    if (expiry_read(text, 0, &ms))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be a time such as 2027-01-31T12:00:00Z, a date, or a duration from now "
                   "such as 90d or 12h");
}
