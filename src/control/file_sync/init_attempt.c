#include "control/file_sync/init_attempt.h"

#include <stdlib.h>

#include "core/base/mem.h"

void init_attempt_destroy(struct init_attempt *a)
{
    vec_finish(&a->items);
    vec_finish(&a->ops);
    for (size_t i = 0; i < a->strings.n; i++)
        free(a->strings.v[i]);
    vec_finish(&a->strings);
    change_writer_finish(&a->writer);
    json_decref(a->writer.kept);
    json_decref(a->files);
    json_decref(a->watched);
    init_settled_finish(&a->settled);
    init_missing_finish(&a->file);
    init_drift_finish(&a->drift);
    init_grants_finish(&a->grants);
    model_problems_finish(&a->problems);
    free(a);
}

struct str init_attempt_copy(struct init_attempt *a, struct str s)
{
    char *copy = mem_dup(s.p, s.len);
    vec_push(&a->strings, copy);
    return (struct str){copy, s.len};
}

void init_attempt_put_meta(struct init_attempt *a, struct str key, struct str value)
{
    struct engine_op op = {.type = ENGINE_PUT,
                           .table = STORE_META,
                           .key = init_attempt_copy(a, key),
                           .value = init_attempt_copy(a, value)};
    vec_push(&a->ops, op);
}

bool init_attempt_is_last_file(const struct init_attempt *a)
{
    struct str last = {0};
    return a->file_hash != NULL &&
           store_get(a->read, STORE_META, INIT_RESOURCES_LAST_FILE, &last) &&
           init_hash_is(a->file_hash, last);
}

bool init_attempt_respects_others(const struct init_attempt *a)
{
    return a->node != NULL && a->writer.nodes == NULL;
}

bool init_attempt_has_top_level(const struct config *config)
{
    return config->top_level.first != NULL;
}
