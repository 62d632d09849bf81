#include "config/file/reload/reload_result.h"

#include <stdarg.h>

#include "core/base/container.h"
#include "core/base/log_tap.h"
#include "core/codec/json/json_access.h"

#define SUMMARIES "summaries"

static const char *const OUTCOMES[] = {[RELOAD_RESULT_LOST] = "lost",
                                       [RELOAD_RESULT_REJECTED] = "rejected",
                                       [RELOAD_RESULT_UNCHANGED] = "unchanged",
                                       [RELOAD_RESULT_RELOADED] = "reloaded"};

static json_t *failure(struct str message)
{
    return json_pack("{s:s, s:o}", "code", "failed", "message", json_text_string(message));
}

void reload_result_add(const char *list, json_t *item)
{
    json_auto_t *record = json_pack("[s, o]", list, item);
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    if (log_tap_descriptor() >= 0 && json_text_write(&text, record))
        log_tap_add(LOG_TAP_RECORD, buf_str(&text));
    buf_finish(&text);
}

static void log_and_add(const char *module, const char *list, json_t *problem)
{
    log_tap_mute(true);
    log_error(module, "%s", json_get_text(problem, "message"));
    log_tap_mute(false);
    reload_result_add(list, problem);
}

void reload_result_log_problem(const char *module, json_t *problem)
{
    log_and_add(module, "problems", problem);
}

void reload_result_log_summary(const char *module, const char *fmt, ...)
{
    struct buf text;
    va_list args;
    buf_init(&text, SIZE_MAX / 4);
    va_start(args, fmt);
    (void)!buf_vaddf(&text, fmt, args);
    va_end(args);
    log_and_add(module, SUMMARIES, failure(buf_str(&text)));
    buf_finish(&text);
}

static void on_entry(void *user, enum log_tap_kind kind, struct str text)
{
    json_t *result = user;
    if (kind == LOG_TAP_WARNING) {
        json_push(json_object_get(result, "warnings"), json_text_string(text));
    } else if (kind == LOG_TAP_ERROR) {
        json_push(json_object_get(result, "problems"), failure(text));
    } else {
        json_auto_t *record = json_text_parse(text, NULL);
        const char *name = json_string_value(json_array_get(record, 0));
        json_t *list = json_object_get(result, name);
        if (json_is_array(list))
            (void)json_array_append(list, json_array_get(record, 1));
        else
            (void)json_object_set(result, name, json_array_get(record, 1));
    }
}

json_t *reload_result_collect(int tap, enum reload_result_outcome outcome)
{
    json_t *result =
        json_pack("{s:n, s:[], s:[], s:[], s:[], s:[], s:[]}", "outcome", "needsRestart",
                  "notInEffect", "changes", "warnings", "problems", SUMMARIES);
    log_tap_each(tap, on_entry, result);
    json_t *problems = json_object_get(result, "problems");
    if (json_array_size(problems) == 0)
        (void)json_array_append(problems, json_array_get(json_object_get(result, SUMMARIES), 0));
    (void)json_object_del(result, SUMMARIES);
    if (outcome == RELOAD_RESULT_UNCHANGED &&
        json_array_size(json_object_get(result, "changes")) > 0)
        outcome = RELOAD_RESULT_RELOADED;
    json_put(result, "outcome", json_string(OUTCOMES[outcome]));
    return result;
}

json_t *reload_result_rejection(const char *why)
{
    json_t *result = reload_result_collect(-1, RELOAD_RESULT_REJECTED);
    json_push(json_object_get(result, "problems"), failure(str_of(why)));
    return result;
}

enum reload_result_outcome reload_result_outcome_of(const json_t *result)
{
    for (size_t i = 0; i < ARRAY_LEN(OUTCOMES); i++) {
        if (str_eq(json_text_member(result, "outcome"), str_of(OUTCOMES[i])))
            return (enum reload_result_outcome)i;
    }
    return RELOAD_RESULT_LOST;
}
