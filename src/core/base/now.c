#include "core/base/now.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "core/base/paused_time.h"
#include "core/base/time_units.h"

enum { TEXT_SIZE = 64, DAY_S = 24 * 60 * 60 };

static struct timespec read_clock(clockid_t id)
{
    struct timespec ts = {0};
    (void)clock_gettime(id, &ts);
    return ts;
}

uint64_t now_mono_ns(void)
{
    struct timespec ts = read_clock(CLOCK_MONOTONIC);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec - paused_time_ns();
}

uint64_t now_thread_ns(void)
{
    struct timespec ts = read_clock(CLOCK_THREAD_CPUTIME_ID);
    return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

static int64_t ms_of(clockid_t id)
{
    struct timespec ts = read_clock(id);
    return (int64_t)ts.tv_sec * MS_PER_S + ts.tv_nsec / NS_PER_MS;
}

int64_t now_boot_ms(void)
{
    return ms_of(CLOCK_BOOTTIME);
}

int64_t now_wall_ms(void)
{
    return ms_of(CLOCK_REALTIME);
}

void now_rfc3339(int64_t wall_ms, char out[NOW_RFC3339_SIZE])
{
    int64_t ms = wall_ms % MS_PER_S;
    time_t seconds = (time_t)(wall_ms / MS_PER_S);
    if (ms < 0) { /* before 1970: round the seconds down */
        ms += MS_PER_S;
        seconds--;
    }
    struct tm tm;
    (void)gmtime_r(&seconds, &tm);
    size_t n = strftime(out, NOW_RFC3339_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
    (void)snprintf(out + n, NOW_RFC3339_SIZE - n, ".%03dZ", (int)ms);
}

/* Adds a fraction of a second, if text starts with one, to *ms. Returns the rest of text. */
static const char *read_fraction(const char *text, int64_t *ms)
{
    int64_t digit_ms = 100;
    if (*text != '.')
        return text;
    for (text++; *text >= '0' && *text <= '9'; text++) {
        *ms += digit_ms * (*text - '0');
        digit_ms /= 10;
    }
    return text;
}

/* strptime() allows 31 days in every month. timegm() moves the excess into the next. */
static bool day_exists(const struct tm *at)
{
    struct tm day = {.tm_year = at->tm_year, .tm_mon = at->tm_mon, .tm_mday = at->tm_mday};
    (void)timegm(&day);
    return day.tm_mon == at->tm_mon;
}

bool now_parse_rfc3339(struct str text, unsigned flags, int64_t *ret_ms)
{
    char copy[TEXT_SIZE];
    struct tm at = {0};
    int64_t ms = 0;
    if (text.len == 0 || text.len >= sizeof(copy))
        return false;
    memcpy(copy, text.p, text.len);
    copy[text.len] = '\0';
    const char *rest = strptime(copy, "%Y-%m-%d", &at);
    if (rest != NULL && (*rest != '\0' || (flags & NOW_PARSE_DATE) == 0)) {
        rest = strptime(rest, "T%H:%M:%S", &at);
        rest = rest != NULL ? strptime(read_fraction(rest, &ms), "%z", &at) : NULL;
    }
    const long utc_offset = at.tm_gmtoff; /* timegm() sets it to 0 */
    if (rest != copy + text.len)
        return false;
    if ((flags & NOW_PARSE_STORED) == 0 && (!day_exists(&at) || labs(utc_offset) >= DAY_S))
        return false;
    *ret_ms = ((int64_t)timegm(&at) - utc_offset) * MS_PER_S + ms;
    return true;
}
