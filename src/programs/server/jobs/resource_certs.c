/* Resource certificates: watches the certificate, key, CA and secret files that the resources of the
 * configuration file name. When they change, it writes only those fields into the stored
 * resource, from where workers and other nodes get them. control/file_sync/init_files.h says what
 * counts as a change. */
#include <stdlib.h>
#include <string.h>

#include "config/file/config.h"
#include "config/file/file_text.h"
#include "config/model/operations/relations.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_resources.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/server/jobs/file_watch.h"
#include "state/change/pipeline/change.h"
#include "state/commit/job.h"

enum { WRITES_MAX = 16 };

struct entry {
    struct resource_certs *all;
    enum model_kind kind;
    json_t *current; /* the entry of the configuration, with the texts that were last written */
    json_t *writing; /* the same for the pending write; NULL: none */
    json_t *files;   /* {FIELD: PATH} */
    size_t group;
    char *label;
    const char *secret_file; /* NULL: it is no secret; borrowed */
};

struct resource_certs {
    struct job_env env;
    struct file_watch *watch; /* NULL once control stops */
    unsigned writes;
    bool is_destroyed; /* by a reload; the last pending write frees it */
    size_t count;
    struct entry entries[];
};

static const char *topic_of(const struct entry *w)
{
    return w->kind == MODEL_SECRET ? "state" : "tls";
}

static const char *files_of(const struct entry *w)
{
    return w->kind == MODEL_SECRET ? "file" : "certificate files";
}

static void destroy_job(void *job);

static void on_written(void *user, const struct change_result *result)
{
    struct entry *w = user;
    const enum err_code code = result->error.code;
    json_t *written = w->writing;
    w->writing = NULL;
    w->all->writes--;
    if (code == ERR_OK) {
        log_info(topic_of(w), "loaded the changed %s of %s", files_of(w), w->label);
        json_decref(w->current);
        w->current = json_incref(written);
    } else if (code == ERR_CHANGED || code == ERR_UNAVAILABLE || code == ERR_UNKNOWN_OUTCOME) {
        if (w->all->watch != NULL)
            file_watch_retry(w->all->watch, w->group);
    } else if (code != ERR_CANCELED) {
        log_warn(topic_of(w), "cannot store the changed %s of %s: %s", files_of(w), w->label,
                 result->error.msg);
        if (w->all->watch != NULL)
            file_watch_fail(w->all->watch, w->group, &result->error);
    }
    json_decref(written);
    if (w->all->is_destroyed)
        destroy_job(w->all);
}

static struct model_resource *decode(const struct entry *w, const json_t *entry, struct err *e)
{
    struct model_problems problems = {0};
    const char *ns = w->all->env.config->disable_default_namespace ? NULL : "default";
    struct model_resource *r = model_decode(w->kind, entry, MODEL_FROM_CONFIG, ns, "", &problems);
    if (r == NULL)
        (void)err_set(e, ERR_INVALID, "%s: %s", problems.v[0].path, problems.v[0].text);
    model_problems_finish(&problems);
    return r;
}

/* Sets item to the stored resource with the texts of the entry's files. */
static enum err_code make_item(const struct change_writer *writer,
                               const struct init_files_entry *from, struct change_item *item,
                               struct err *e)
{
    struct model_problems problems = {0};
    struct str value = {0};
    struct model_resource *r = change_writer_stored(writer, from->resource->kind, from->key);
    if (r == NULL)
        return err_set(e, ERR_NOT_FOUND, "the resource was deleted");
    for (void *it = json_object_iter(from->files); it != NULL;
         it = json_object_iter_next(from->files, it)) {
        char **text = init_files_text(r, json_object_iter_key(it));
        free(*text);
        *text = mem_strdup(*init_files_text(from->resource, json_object_iter_key(it)));
    }
    /* It may have changed since it was applied, for example to use ACME. */
    if (relations_check(r, "", &problems) && relations_check_certificates(r, "", &problems)) {
        (void)!store_get(writer->read, STORE_RESOURCES, from->key, &value);
        r->was_stored = false;
        item->resource = r;
        item->revision = store_value_revision(value);
    } else {
        (void)err_set(e, ERR_INVALID, "%s: %s", problems.v[0].path, problems.v[0].text);
        model_destroy(r);
    }
    model_problems_finish(&problems);
    return item->resource != NULL ? ERR_OK : ERR_INVALID;
}

/* Adds the records to writer, and gives item a resource if a file has changed. */
static enum err_code prepare(const struct entry *w, const json_t *entry,
                             struct change_writer *writer, struct change_item *item, struct err *e)
{
    struct init_files_entry from = {.fields = entry,
                                    .files = w->files,
                                    .resource = decode(w, entry, e),
                                    .may_write = true,
                                    .is_watch = true,
                                    .is_new = json_equal(entry, w->current) == 0};
    struct buf key;
    if (from.resource == NULL)
        return ERR_INVALID;
    const struct model_ref ref = model_ref_of(from.resource);
    buf_init(&key, STORE_KEY_MAX);
    const bool fits = model_key(&key, &ref);
    from.key = buf_str(&key);
    const enum err_code rc =
        fits && init_files_merge(writer, &from) ? make_item(writer, &from, item, e) : ERR_OK;
    model_destroy(from.resource);
    buf_finish(&key);
    return rc;
}

static enum err_code write_texts(struct entry *w, json_t *entry, struct err *e)
{
    char slot[INIT_RESOURCES_SLOT_SIZE];
    const struct job_env *env = &w->all->env;
    struct change_item item = {.command = CHANGE_PUT, .path = ""};
    struct change_writer writer = {
        .slot = init_resources_slot(env->state.is_separate ? NULL : env->node_name, slot)};
    if (w->all->writes >= WRITES_MAX || store_read_begin(env->store, &writer.read, e) != ERR_OK)
        return ERR_UNAVAILABLE;
    enum err_code rc = prepare(w, entry, &writer, &item, e);
    if (store_read_end(writer.read, e) != ERR_OK) {
        model_destroy(item.resource);
        item.resource = NULL;
        rc = ERR_UNAVAILABLE;
    }
    const struct change_request request = {.items = &item,
                                           .item_count = item.resource != NULL ? 1 : 0,
                                           .meta_ops = writer.ops.v,
                                           .meta_op_count = writer.ops.n,
                                           .source = STR("config")};
    if (rc == ERR_OK && writer.ops.n > 0) {
        w->writing = json_incref(entry);
        w->all->writes++;
        change_submit(env->changes, &request, on_written, w);
    }
    change_writer_finish(&writer);
    return rc;
}

/* The watch has read bytes. A secret is text, and gets the same treatment as at the start. */
static enum err_code read_secret(const char *path, json_t *texts, struct err *e)
{
    struct buf text;
    buf_init(&text, MODEL_SOURCE_MAX);
    const enum err_code rc = file_text_read_utf8(path, &text, e);
    if (rc == ERR_OK) {
        json_put_str(texts, "data", file_text_without_newline(buf_str(&text)));
    } else {
        err_context(e, "cannot read %s", path);
    }
    buf_finish(&text);
    return rc;
}

static enum err_code on_files(void *user, json_t *texts, struct err *e)
{
    struct entry *w = user;
    if (w->writing != NULL)
        return ERR_UNAVAILABLE;
    if (w->secret_file != NULL && read_secret(w->secret_file, texts, e) != ERR_OK)
        return ERR_INVALID;
    json_t *entry = json_copy(w->current);
    (void)json_object_update(entry, texts);
    const enum err_code rc = write_texts(w, entry, e);
    json_decref(entry);
    return rc;
}

/* source is an element of config.certificate_files. */
static void watch_entry(struct resource_certs *all, const json_t *source)
{
    const char *list = json_get_string(source, "list");
    const size_t index = (size_t)json_get_int(source, "index");
    json_t *entry = json_array_get(json_object_get(all->env.config->init_resources, list), index);
    const char *ns = json_get_string(entry, "namespace");
    json_t *files = json_object_get(source, "files");
    char label[MODEL_LABEL_SIZE];
    enum model_kind kind = MODEL_DOMAIN;
    if (entry == NULL || !model_kind_parse((struct str){list, strlen(list) - 1}, &kind))
        return;
    const struct model_ref ref = {.kind = kind,
                                  .ns = str_of(ns != NULL ? ns : "default"),
                                  .name = json_text_member(entry, "name")};
    model_ref_label(&ref, label);
    struct entry *w = &all->entries[all->count];
    *w = (struct entry){.all = all,
                        .kind = ref.kind,
                        .current = json_incref(entry),
                        .files = json_incref(files),
                        .group = all->count++,
                        .label = mem_strdup(label),
                        .secret_file = json_get_string(files, "data")};
    file_watch_add(all->watch, label, files, on_files, w);
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    const size_t n = json_array_size(env->config->certificate_files);
    if (n == 0)
        return NULL;
    struct resource_certs *all = mem_calloc(1, sizeof(*all) + n * sizeof(all->entries[0]));
    all->env = *env;
    all->watch = file_watch_create(env->loop);
    for (size_t i = 0; i < n; i++)
        watch_entry(all, json_array_get(env->config->certificate_files, i));
    return all;
}

static void drain_job(void *job, bool replaced, void (*done)(void *user), void *user)
{
    struct resource_certs *all = job;
    (void)replaced;
    file_watch_destroy(all->watch);
    all->watch = NULL;
    done(user);
}

static void destroy_job(void *job)
{
    struct resource_certs *all = job;
    file_watch_destroy(all->watch);
    all->watch = NULL;
    all->is_destroyed = true;
    if (all->writes > 0)
        return;
    for (size_t i = 0; i < all->count; i++) {
        json_decref(all->entries[i].current);
        json_decref(all->entries[i].files);
        free(all->entries[i].label);
    }
    free(all);
}

const struct job_type resource_certs_job = {
    .name = "resource_certs",
    .start_when = JOB_START_READY,
    .stop_when = JOB_STOP_AFTER_CHANGES,
    .create = create_job,
    .drain = drain_job,
    .destroy = destroy_job,
};
