#include "control/file_sync/init_drift.h"

#include "config/file/reload/reload_result.h"
#include "control/file_sync/init_hash.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_restored.h"
#include "state/change/apply/change_writer.h"

enum { LOGGED_MAX = 10, NAMED_BYTES = ERR_MESSAGE_MAX - 112 };

#define LEFTOVER_ADVICE                                                                            \
    "; the file has no record of writing that, so remove it with dgate apply --exact or the "      \
    "admin API, or add it to the file"

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_FILE_DRIFT};
#define RESTORED                                                                                   \
    (&(struct job_failures_subject){JOB_FAILURES_FILE_DRIFT, .item = CHANGE_RESTORED_DRIFT})

void init_drift_finish(struct init_drift *d)
{
    json_decref(d->rejected);
    json_decref(d->restored);
    model_problems_finish(&d->found);
}

const char *init_drift_rejection(const struct init_drift *d, const char *path)
{
    return json_get_string(d->rejected, path);
}

void init_drift_add_restored(struct init_drift *d, const char *path)
{
    if (d->restored == NULL)
        d->restored = json_array();
    json_push(d->restored, json_string(path));
}

static void reject(struct init_drift *d, struct str path, const char *why)
{
    (void)json_object_setn_new(d->rejected, path.p, path.len, json_text_string(str_of(why)));
}

bool init_drift_reject(struct init_drift *d, const struct model_problems *problems, const char *why)
{
    const size_t before = json_object_size(d->rejected);
    json_each (item, d->restored) {
        const struct str path = json_text_str(item);
        for (size_t p = 0; p < problems->n; p++) {
            if (str_starts(str_of(problems->v[p].path), path))
                reject(d, path, problems->v[p].text);
        }
    }
    const bool rejects_all = why != NULL && json_object_size(d->rejected) == before;
    for (size_t i = 0; rejects_all && i < json_array_size(d->restored); i++)
        reject(d, json_text_str(json_array_get(d->restored, i)), why);
    return json_object_size(d->rejected) > before;
}

struct search {
    struct init_drift *drift;
    const struct init_missing *file;
    struct store_read *read;
};

static bool add_if_unlisted(void *user, struct str key, struct str value)
{
    const struct search *s = user;
    const struct str resource = str_skip(key, INIT_HASH_PREFIX.len);
    struct model_ref ref;
    char label[MODEL_LABEL_SIZE];
    (void)value;
    if (init_missing_contains(s->file, key) || !model_key_parse(resource, &ref) ||
        !change_writer_is_owned(s->read, resource))
        return true;
    model_ref_label(&ref, label);
    model_problems_add(&s->drift->found, "", "%s is only in the file of another node", label);
    return true;
}

void init_drift_find_unlisted(struct init_drift *d, const struct init_missing *file,
                              struct store_read *read)
{
    struct search s = {d, file, read};
    store_each(read, STORE_META, INIT_HASH_PREFIX, STR(""), add_if_unlisted, &s);
}

bool init_drift_has_restored(void)
{
    return job_failures_get(RESTORED) != NULL;
}

void init_drift_report_restored(const struct init_drift *d)
{
    struct buf text;
    size_t named = 0;
    const bool is_new = !init_drift_has_restored();
    if (d->found.n == 0) {
        job_failures_clear(RESTORED);
        return;
    }
    for (size_t i = 0; is_new && i < d->found.n; i++)
        log_warn("state", "after the restore, %s", d->found.v[i].text);
    buf_init(&text, NAMED_BYTES);
    while (named < d->found.n && buf_addf(&text, "%s; ", d->found.v[named].text))
        named++;
    job_failures_set(
        RESTORED, JOB_FAILURES_NO_RETRY,
        "the restored state differs from the configuration file: %s%sa reload applies the file",
        buf_cstr(&text), named < d->found.n ? "the log names more; " : "");
    buf_finish(&text);
}

void init_drift_report(const struct init_drift *d)
{
    const size_t n = d->found.n;
    job_failures_clear(RESTORED);
    for (size_t i = 0; i < n && i < LOGGED_MAX; i++)
        log_warn("state", "the file is not in effect: %s", d->found.v[i].text);
    for (size_t i = 0; i < n; i++)
        reload_result_add("notInEffect", json_text_string(str_of(d->found.v[i].text)));
    if (n > LOGGED_MAX)
        log_warn("state", "the file is not in effect: %zu more resources differ", n - LOGGED_MAX);
    if (n == 0) {
        job_failures_clear(&SUBJECT);
        return;
    }
    job_failures_set(&SUBJECT, JOB_FAILURES_NO_RETRY, "the file is not in effect: %s%s",
                     d->found.v[0].text, n > 1 ? "; the log names more" : "");
}

void init_drift_report_leftovers(const struct model_problems *leftovers)
{
    const struct job_failures_subject s = {.job = JOB_FAILURES_FILE_DRIFT,
                                           .item = STR("leftovers")};
    const size_t n = leftovers->n;
    for (size_t i = 0; i < n && i < LOGGED_MAX; i++)
        log_warn("state", "%s" LEFTOVER_ADVICE, leftovers->v[i].text);
    if (n > LOGGED_MAX)
        log_warn("state", "%zu more resources have fields that the file lacks", n - LOGGED_MAX);
    if (n == 0) {
        job_failures_clear(&s);
        return;
    }
    job_failures_set(&s, JOB_FAILURES_NO_RETRY, "%s%s" LEFTOVER_ADVICE, leftovers->v[0].text,
                     n > 1 ? " (the log names more)" : "");
}
