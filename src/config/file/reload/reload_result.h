/* Reload result: what a reload, or a start of "dgate dev", has done. The supervisor and the control
 * process add its parts to the log tap (core/base/log_tap.h). Without a tap, they only log.
 *
 * The result is a JSON object:
 *   outcome       "reloaded", "unchanged" or "rejected"
 *   needsRestart  [{key, running, wanted}]
 *   notInEffect   texts: what still differs from the file
 *   changes       [{kind, message}]: what was deleted, removed or restored
 *   warnings      texts, also for notInEffect and changes
 *   problems      as from report_json() in config/file/report.h. One in a module's source
 *                 has source: {module, line, column, message}, where module is an index in the file
 *   ready         only of a start: {port, adminPort}, and perhaps tlsPort and caFile */
#ifndef CONFIG_FILE_RELOAD_RELOAD_RESULT_H
#define CONFIG_FILE_RELOAD_RELOAD_RESULT_H

#include <jansson.h>

enum reload_result_outcome {
    RELOAD_RESULT_LOST, /* there is no result */
    RELOAD_RESULT_REJECTED,
    RELOAD_RESULT_UNCHANGED,
    RELOAD_RESULT_RELOADED,
};

/* The value of the field "event" in the log line after which a start has its result. */
#define RELOAD_RESULT_READY_EVENT "ready"

/* Adds an item to a list of the result, or sets "ready". Takes ownership of item. */
void reload_result_add(const char *list, json_t *item);

/* Logs an item of "problems" as an error, and adds it. Takes ownership of it. */
void reload_result_log_problem(const char *module, json_t *problem);

/* Logs an error that follows from earlier ones. It is a problem only if there is no other. */
void reload_result_log_summary(const char *module, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Returns the result from a tap, which may be -1. With changes, UNCHANGED becomes RELOADED. */
json_t *reload_result_collect(int tap, enum reload_result_outcome outcome)
    __attribute__((warn_unused_result));

/* Returns the result of a reload that has not begun. */
json_t *reload_result_rejection(const char *why) __attribute__((warn_unused_result));

/* result may be NULL. */
enum reload_result_outcome reload_result_outcome_of(const json_t *result);

#endif
