#include "state/change/change_log.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/site_credentials.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"

enum { TIME_DIGITS = 13, RANDOM_DIGITS = 10 };

/* Writes n in base 36 with exactly that many digits. */
static void put_base36(char *out, size_t digits, uint64_t n)
{
    for (size_t i = digits; i > 0; i--) {
        out[i - 1] = "0123456789abcdefghijklmnopqrstuvwxyz"[n % 36];
        n /= 36;
    }
}

void change_log_new_id(char out[CHANGE_LOG_ID_SIZE])
{
    static_assert(TIME_DIGITS + RANDOM_DIGITS < CHANGE_LOG_ID_SIZE, "an id must fit");
    static uint64_t last;
    struct timespec now;
    uint64_t random = 0;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    uint64_t ns = (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
    last = ns > last ? ns : last + 1;
    if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random))
        abort();
    put_base36(out, TIME_DIGITS, last);
    put_base36(out + TIME_DIGITS, RANDOM_DIGITS, random);
    out[TIME_DIGITS + RANDOM_DIGITS] = '\0';
}

/* The log has no hash of a site's credential. name is the one to show. */
static json_t *encode(const struct change_part *e, const struct model_resource *r, struct str name)
{
    json_t *json = model_encode(r, MODEL_TO_LOG);
    if (r == e->before && e->resource != NULL) /* its values may only now get their marks */
        json = hidden_fields_hide_in(e->resource, json);
    if (site_credentials_is_document(&e->ref)) {
        json_put_str(json, "id", name);
        json_put_str(json, "data", STR(MODEL_REDACTED));
    }
    return json;
}

static void add_item(json_t *object, const struct change_part *e, enum change_log_detail detail)
{
    char cmd[32];
    char space[SITE_CREDENTIALS_NAME_SIZE];
    const struct str name =
        site_credentials_name(&e->ref, e->resource != NULL ? e->resource : e->before, space);
    const char *kind = model_kind_name(e->ref.kind);
    bool put = e->command == CHANGE_PUT;
    (void)snprintf(cmd, sizeof(cmd), "%s_%s", put ? "add" : "delete", kind);
    json_put_str(object, "command", put ? STR("put") : STR("delete"));
    json_put_str(object, "cmd", str_of(cmd));
    json_put_str(object, "resource", str_of(kind));
    json_put_str(object, "namespace", e->ref.kind == MODEL_NAMESPACE ? e->ref.name : e->ref.ns);
    if (e->ref.kind == MODEL_DOCUMENT)
        json_put_str(object, "collection", e->ref.collection);
    json_put_str(object, "name", name);
    if (detail == CHANGE_LOG_FULL && e->before != NULL)
        json_put(object, "before", encode(e, e->before, name));
    if (detail >= CHANGE_LOG_AFTER && e->resource != NULL)
        json_put(object, "after", encode(e, e->resource, name));
}

/* Appends the member "items". One item is parsed at a time, and the first that does not fit ends
 * the attempt. */
static bool write_items(struct buf *out, const struct change_part *parts, size_t n,
                        enum change_log_detail detail)
{
    bool fits = buf_add(out, STR(",\"items\":["));
    bool is_first = true;
    for (size_t i = 0; fits && i < n && detail != CHANGE_LOG_LEAST; i++) {
        if (parts[i].same)
            continue;
        json_t *item = json_object();
        add_item(item, &parts[i], detail);
        fits = (is_first || buf_add(out, STR(","))) && json_text_write(out, item);
        is_first = false;
        json_decref(item);
    }
    return fits && buf_add(out, STR("]"));
}

/* Appends the member "omitted", if any, and the closing brace. */
static bool write_end(struct buf *out, enum change_log_detail detail)
{
    static const char *const ends[] = {
        [CHANGE_LOG_LEAST] = ",\"omitted\":[\"before\",\"after\",\"items\"]}",
        [CHANGE_LOG_BRIEF] = ",\"omitted\":[\"before\",\"after\"]}",
        [CHANGE_LOG_AFTER] = ",\"omitted\":[\"before\"]}",
        [CHANGE_LOG_FULL] = "}",
    };
    return buf_add(out, str_of(ends[detail]));
}

bool change_log_write(struct buf *out, const struct change_log_head *head,
                      const struct change_part *parts, size_t n, enum change_log_detail detail)
{
    const struct change_part *first = NULL;
    size_t written = 0;
    for (size_t i = n; i > 0; i--) {
        if (!parts[i - 1].same) {
            first = &parts[i - 1];
            written++;
        }
    }
    if (written == 0 && head->set.len == 0 && !head->is_restore)
        return true;
    json_t *object = json_object();
    json_put_str(object, "id", str_of(head->id));
    json_put_str(object, "time", str_of(head->time));
    json_put_str(object, "author", head->author);
    json_put_str(object, "source", head->source);
    if (head->set.len > 0)
        json_put_str(object, "set", head->set);
    if (written == 1)
        add_item(object, first, detail);
    else
        json_put_str(object, "command", STR("apply"));
    const size_t len = out->len;
    bool fits = json_text_write(out, object);
    json_decref(object);
    if (fits)
        out->len--; /* reopens the object */
    fits = fits && (written == 1 || write_items(out, parts, n, detail)) && write_end(out, detail);
    if (!fits)
        out->len = len;
    return fits;
}

static bool on_last(void *user, struct str key, struct str value)
{
    uint64_t *last = user;
    (void)value;
    *last = store_u64_of(key);
    return false;
}

uint64_t change_log_last(struct store_read *read)
{
    uint64_t last = 0;
    store_each_reverse(read, STORE_LOG, on_last, &last);
    return last;
}

/* An entry may have megabytes. Its first "source" is its own, since strings escape their quotes. */
bool change_log_is_restore(struct store_read *read, uint64_t revision)
{
    char key[STORE_U64_SIZE];
    struct str entry = {0};
    const struct str member = STR("\"source\":");
    store_u64_key(revision, key);
    if (!store_get(read, STORE_LOG, (struct str){key, sizeof(key)}, &entry))
        return false;
    const char *at = memmem(entry.p, entry.len, member.p, member.len);
    return at != NULL &&
           str_starts(str_skip(entry, (size_t)(at - entry.p) + member.len), STR("\"restore\""));
}
