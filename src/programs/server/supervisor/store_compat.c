#include "programs/server/supervisor/store_compat.h"

#include "config/model/model.h"
#include "process/launch_store.h"
#include "state/store/store.h"

enum { NAMED_MAX = 5 };

struct unsupported {
    uint64_t readable;
    struct buf names;
    size_t count;
};

static bool add_if_unsupported(void *user, struct str key, struct str value)
{
    struct unsupported *n = user;
    struct model_ref ref;
    char label[MODEL_LABEL_SIZE];
    if (store_u64_of(value) <= n->readable ||
        !model_key_parse(str_skip(key, STR("needs\0").len), &ref))
        return true;
    n->count++;
    if (n->count > NAMED_MAX)
        return true;
    model_ref_label(&ref, label);
    return buf_addf(&n->names, "%s%s", n->count > 1 ? ", " : "", label);
}

enum err_code store_compat_check(const struct launch *l, uint64_t readable, struct err *e)
{
    struct store *s = NULL;
    struct store_read *r = NULL;
    enum err_code rc = launch_store_open(l, STORE_READ_ONLY, &s, e);
    if (rc == ERR_OK)
        rc = store_read_begin(s, &r, e);
    if (rc == ERR_OK && store_format(r) > readable) {
        struct unsupported n = {.readable = readable};
        buf_init(&n.names, (size_t)NAMED_MAX * MODEL_LABEL_SIZE);
        store_each(r, STORE_META, STR("needs\0"), STR(""), add_if_unsupported, &n);
        rc = err_set(e, ERR_CONFLICT, "this version cannot read store format %llu%s%.*s%s",
                     (unsigned long long)store_format(r), n.count > 0 ? ": see " : "",
                     STR_ARG(buf_str(&n.names)), n.count > NAMED_MAX ? " and others" : "");
        buf_finish(&n.names);
    }
    if (store_read_end(r, e) != ERR_OK)
        rc = ERR_IO;
    store_close(s);
    return rc;
}
