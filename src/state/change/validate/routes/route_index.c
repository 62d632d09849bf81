/* A chained hash table of postings, one per term and route. The routes that share a term share a
 * chain, so chains are doubly linked. A route's own key is a term too. Links are 32-bit numbers,
 * so that a typical route takes about 150 bytes. */
#include "state/change/validate/routes/route_index.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "config/model/policies/identity_headers.h"
#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "config/model/services/service_sharing.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "state/change/gaps/gap_terms.h"

#define ROUTES STR("route\0")

enum { FIRST_SIZE = 64, LOAD_MAX = 2, STALE_BYTES_MAX = 64 * 1024 * 1024, HOST_MAX = 256 };

enum { SLICE_ROUTES = 1000 }; /* decoded in one turn of the loop */

enum { SAMPLE_STEPS_MAX = 100000 };

enum term_kind { TERM_KEY, TERM_MATCH, TERM_USER, TERM_PATHLESS };

/* A link is the number of an entry times ENTRY_POSTINGS, plus a position in it. 0 is none. */
enum { ENTRY_POSTINGS = 64 };

struct posting {
    uint32_t next;
    uint32_t previous;
    uint32_t term;
};

/* A route, or a part of one that has many terms. Its key is the first term, and follows the postings. */
struct entry {
    uint32_t count;
    uint32_t key_len;
    struct posting postings[];
};

struct route_index {
    bool is_partial; /* a read has failed */
    struct loop *loop;
    struct store *store;
    struct {
        VEC_OF(struct entry *);
    } entries; /* by number, from 1; NULL: unused */
    struct {
        VEC_OF(uint32_t);
    } unused;
    uint32_t *buckets; /* NULL until the index is needed */
    size_t size;       /* a power of two */
    size_t count;      /* of postings */
    struct buf stale;  /* keys of changed routes, each after its 16-bit length */
    size_t stale_count;
    struct buf unread; /* while the index is being built, the key at which that continues */
    struct loop_task update;
    uint64_t revision; /* the postings and the stale keys reflect all changes up to here */
};

/* --- terms --- */

static uint32_t term_of(enum term_kind kind, const struct str *parts, size_t n)
{
    static struct hash_key secret;
    if (secret.k0 == 0)
        secret = hash_make_key();
    return (uint32_t)hash_keyed_parts(&secret, (uint8_t)kind, parts, n);
}

/* Must agree with route_match_conflict(). */
uint32_t route_index_match_term(struct str ns, const struct model_route *route, struct str path,
                                struct str host)
{
    char lower[HOST_MAX];
    char digest[STORE_U64_SIZE];
    const size_t len = host.len < sizeof(lower) ? host.len : sizeof(lower);
    for (size_t i = 0; i < len; i++)
        lower[i] = host.p[i] >= 'A' && host.p[i] <= 'Z' ? (char)(host.p[i] - 'A' + 'a') : host.p[i];
    store_u64_key(route->match.digest, digest);
    const struct str parts[] = {
        ns, path, {lower, len}, {digest, sizeof(digest)}, str_of(route->match.order)};
    return term_of(TERM_MATCH, parts, ARRAY_LEN(parts));
}

static void add_path(struct route_index_terms *terms, struct str ns,
                     const struct model_route *route, struct str path)
{
    const struct model_strings *hosts = &route->match.hosts;
    if (hosts->n == 0)
        vec_push(terms, route_index_match_term(ns, route, path, STR("")));
    for (size_t i = 0; i < hosts->n; i++)
        vec_push(terms, route_index_match_term(ns, route, path, str_of(hosts->v[i])));
}

void route_index_add_conflicts(struct route_index_terms *terms, struct str ns,
                               const struct model_route *route)
{
    if (route->paths.n == 0)
        add_path(terms, ns, route, STR(""));
    for (size_t i = 0; i < route->paths.n; i++) {
        struct path_pattern *p = NULL;
        struct str path = str_of(route->paths.v[i]);
        if (path_pattern_create(path, &p, NULL) == ERR_OK)
            path = path_pattern_canonical(p);
        add_path(terms, ns, route, path);
        path_pattern_unref(p);
    }
}

void route_index_add_users(struct route_index_terms *terms, struct str ns, enum model_kind kind,
                           struct str name)
{
    const struct str parts[] = {ns, str_of(model_kind_name(kind)), name};
    vec_push(terms, term_of(TERM_USER, parts, ARRAY_LEN(parts)));
}

void route_index_add_pathless(struct route_index_terms *terms, struct str ns)
{
    vec_push(terms, term_of(TERM_PATHLESS, &ns, 1));
}

struct references {
    struct route_index_terms *terms;
    struct str ns;
};

/* "NS/NAME" is either a service of that name, or NAME in namespace NS. */
static void add_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct references *r = user;
    struct str owner = {0};
    struct str short_name = {0};
    (void)path;
    route_index_add_users(r->terms, r->ns, kind, str_of(name));
    if (kind == MODEL_SERVICE && service_sharing_split(str_of(name), &owner, &short_name) &&
        str_eq(owner, r->ns))
        route_index_add_users(r->terms, r->ns, kind, short_name);
}

static void add_term(void *user, uint32_t term)
{
    struct route_index_terms *terms = user;
    vec_push(terms, term);
}

static void add_gap_terms(struct route_index_terms *terms, const struct model_route *route)
{
    struct gap_terms_route r = gap_terms_classify(route);
    if (r.is_guard)
        gap_terms_each_own(r, add_term, terms);
    r.is_guard = false;
    gap_terms_each_own(r, add_term, terms);
    if (identity_headers_has_claim(route))
        add_term(terms, GAP_TERMS_CLAIMS);
}

static void add_route(struct route_index_terms *terms, struct str ns,
                      const struct model_route *route)
{
    struct references r = {terms, ns};
    route_index_add_conflicts(terms, ns, route);
    add_gap_terms(terms, route);
    if (route->paths.n == 0)
        route_index_add_pathless(terms, ns);
    backends_each_service(route, add_reference, &r);
    policies_each_reference(route->policies, add_reference, &r);
    for (size_t i = 0; i < route->modules.n; i++)
        route_index_add_users(terms, ns, MODEL_MODULE, str_of(route->modules.v[i]));
    for (size_t i = 0; i < guard_modules_count(route); i++)
        route_index_add_users(terms, ns, MODEL_MODULE, str_of(guard_modules_name(route, i)));
    for (size_t i = 0; i < route->skip_modules.n; i++)
        route_index_add_users(terms, ns, MODEL_MODULE, str_of(route->skip_modules.v[i]));
    for (size_t i = 0; i < route->listeners.n; i++)
        route_index_add_users(terms, ns, MODEL_LISTENER, str_of(route->listeners.v[i]));
}

/* --- the table --- */

static struct entry **slot_of(const struct route_index *x, uint32_t link)
{
    return &x->entries.v[link / ENTRY_POSTINGS - 1];
}

static struct posting *posting_at(const struct route_index *x, uint32_t link)
{
    return &(*slot_of(x, link))->postings[link % ENTRY_POSTINGS];
}

static struct str key_at(const struct route_index *x, uint32_t link)
{
    const struct entry *e = *slot_of(x, link);
    return (struct str){(const char *)&e->postings[e->count], e->key_len};
}

static uint32_t *bucket_of(const struct route_index *x, uint32_t term)
{
    return &x->buckets[term & (x->size - 1)];
}

static void link_posting(struct route_index *x, uint32_t link)
{
    struct posting *p = posting_at(x, link);
    p->previous = 0;
    p->next = *bucket_of(x, p->term);
    if (p->next != 0)
        posting_at(x, p->next)->previous = link;
    *bucket_of(x, p->term) = link;
}

static void resize(struct route_index *x, size_t size)
{
    free(x->buckets);
    x->buckets = mem_calloc(size, sizeof(x->buckets[0]));
    x->size = size;
    for (uint32_t i = 0; i < x->entries.n; i++) {
        for (uint32_t k = 0; x->entries.v[i] != NULL && k < x->entries.v[i]->count; k++)
            link_posting(x, (i + 1) * ENTRY_POSTINGS + k);
    }
}

static void remove_entry(struct route_index *x, uint32_t link)
{
    struct entry *e = *slot_of(x, link);
    for (const struct posting *p = e->postings; p < e->postings + e->count; p++) {
        if (p->previous != 0)
            posting_at(x, p->previous)->next = p->next;
        else
            *bucket_of(x, p->term) = p->next;
        if (p->next != 0)
            posting_at(x, p->next)->previous = p->previous;
    }
    x->count -= e->count;
    free(e);
    *slot_of(x, link) = NULL;
    vec_push(&x->unused, link / ENTRY_POSTINGS);
}

static void remove_key(struct route_index *x, struct str key)
{
    const uint32_t term = term_of(TERM_KEY, &key, 1);
    for (uint32_t at = *bucket_of(x, term); at != 0;) {
        if (posting_at(x, at)->term == term && str_eq(key_at(x, at), key)) {
            remove_entry(x, at);
            at = *bucket_of(x, term);
        } else {
            at = posting_at(x, at)->next;
        }
    }
}

/* Adds an entry with as many of the n terms as fit. Returns their number. */
static size_t add_entry(struct route_index *x, struct str key, const uint32_t *terms, size_t n)
{
    const uint32_t count = n < ENTRY_POSTINGS ? (uint32_t)n + 1 : ENTRY_POSTINGS;
    struct entry *e = mem_alloc(sizeof(*e) + count * sizeof(e->postings[0]) + key.len);
    e->count = count;
    e->key_len = (uint32_t)key.len;
    memcpy(&e->postings[count], key.p, key.len);
    if (x->unused.n == 0) {
        assert(x->entries.n < UINT32_MAX / ENTRY_POSTINGS);
        vec_push(&x->entries, NULL);
        vec_push(&x->unused, (uint32_t)x->entries.n);
    }
    const uint32_t first = x->unused.v[--x->unused.n] * ENTRY_POSTINGS;
    *slot_of(x, first) = e;
    for (uint32_t i = 0; i < count; i++) {
        e->postings[i].term = i == 0 ? term_of(TERM_KEY, &key, 1) : terms[i - 1];
        link_posting(x, first + i);
    }
    x->count += count;
    return count - 1;
}

/* Workers do not serve a route that cannot be decoded, so it has no terms. */
static bool add_stored(void *user, struct str key, struct str value)
{
    struct route_index *x = user;
    struct route_index_terms terms = {0};
    struct model_ref ref = {0};
    struct err error = {0};
    if (!model_key_parse(key, &ref))
        return true;
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, store_value_json(value), &error);
    if (r == NULL)
        return true;
    add_route(&terms, ref.ns, &r->route);
    model_destroy(r);

    for (size_t done = 0; done < terms.n;)
        done += add_entry(x, key, terms.v + done, terms.n - done);
    vec_finish(&terms);
    while (x->count > x->size * LOAD_MAX)
        resize(x, x->size * 2);
    return true;
}

/* Drops everything. The next lookup builds the index again. */
static void clear(struct route_index *x)
{
    for (size_t i = 0; i < x->entries.n; i++)
        free(x->entries.v[i]);
    vec_finish(&x->entries);
    vec_finish(&x->unused);
    x->count = 0;
    free(x->buckets);
    x->buckets = NULL;
    x->size = 0;
    buf_finish(&x->stale);
    x->stale_count = 0;
    buf_finish(&x->unread);
    x->is_partial = false;
    loop_unschedule(&x->update);
}

/* --- following the store --- */

struct slice {
    struct route_index *index;
    size_t left;
};

static bool add_unread(void *user, struct str key, struct str value)
{
    struct slice *s = user;
    if (s->left > 0) {
        s->left--;
        return add_stored(s->index, key, value);
    }
    const bool fits = buf_add(&s->index->unread, key);
    assert(fits);
    return false;
}

static void read_unread(struct slice *s, struct store_read *read)
{
    struct buf from = s->index->unread;
    buf_init(&s->index->unread, STORE_KEY_MAX);
    store_each(read, STORE_RESOURCES, ROUTES, buf_str(&from), add_unread, s);
    buf_finish(&from);
}

static void read_stale(struct slice *s, struct store_read *read)
{
    struct route_index *x = s->index;
    for (; s->left > 0 && x->stale_count > 0; s->left--, x->stale_count--) {
        uint16_t len = 0;
        struct str value = {0};
        memcpy(&len, buf_str(&x->stale).p, sizeof(len));
        const struct str key = {buf_str(&x->stale).p + sizeof(len), len};
        remove_key(x, key);
        if (store_get(read, STORE_RESOURCES, key, &value))
            (void)add_stored(x, key, value);
        buf_consume(&x->stale, sizeof(len) + len);
    }
    if (x->stale_count == 0)
        buf_finish(&x->stale);
}

/* Reads up to max routes. The slices of a build see different snapshots, but each route that
 * changes meanwhile is stale, and is read again after the last slice. */
static void catch_up(struct route_index *x, struct store_read *read, size_t max)
{
    struct slice s = {x, max};
    if (x->is_partial)
        clear(x);
    const bool is_new = x->buckets == NULL;
    if (is_new) {
        resize(x, FIRST_SIZE);
        x->revision = store_revision(read);
    }
    if (is_new || x->unread.len > 0)
        read_unread(&s, read);
    read_stale(&s, read);
    if (store_read_error(read, NULL) != ERR_OK)
        x->is_partial = true;
}

/* If the store cannot be read now, the rest waits for the next change or lookup. */
static bool read_slice(struct route_index *x)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(x->store, &read, &e) != ERR_OK)
        return false;
    catch_up(x, read, SLICE_ROUTES);
    if (store_read_end(read, NULL) != ERR_OK) {
        clear(x);
        return false;
    }
    if (x->unread.len > 0 || x->stale_count > 0)
        loop_schedule(x->loop, &x->update);
    return true;
}

static void on_update(struct loop_task *t)
{
    (void)read_slice(container_of(t, struct route_index, update));
}

bool route_index_prepare(struct route_index *x)
{
    if (!ilist_linked(&x->update.node) && !read_slice(x))
        return true; /* the lookup's caller reports the error */
    return x->unread.len == 0 && x->stale_count <= SLICE_ROUTES;
}

/* Returns false if the key is a prefix, or there are too many. */
static bool add_stale(struct route_index *x, struct str key)
{
    const uint16_t len = (uint16_t)key.len;
    x->stale_count++;
    return key.p[key.len - 1] != '\0' &&
           buf_add(&x->stale, (struct str){(const char *)&len, sizeof(len)}) &&
           buf_add(&x->stale, key);
}

void route_index_on_applied(struct route_index *x, const struct engine_applied *applied)
{
    if (applied->reset)
        clear(x);
    for (size_t i = 0; x->buckets != NULL && i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        if (k->table == STORE_RESOURCES && str_starts(k->key, ROUTES) && !add_stale(x, k->key))
            clear(x);
    }
    if (applied->revision > x->revision)
        x->revision = applied->revision;
    if (x->stale.len > 0)
        loop_schedule(x->loop, &x->update);
}

struct route_index *route_index_create(struct loop *loop, struct store *store)
{
    struct route_index *x = mem_alloc(sizeof(*x));
    x->loop = loop;
    x->store = store;
    x->update.run = on_update;
    buf_init(&x->stale, STALE_BYTES_MAX);
    buf_init(&x->unread, STORE_KEY_MAX);
    return x;
}

void route_index_destroy(struct route_index *x)
{
    clear(x);
    free(x);
}

/* --- lookups --- */

static int compare_terms(const void *a, const void *b)
{
    const uint32_t left = *(const uint32_t *)a;
    const uint32_t right = *(const uint32_t *)b;
    return (left > right) - (left < right);
}

static int compare_keys(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

static void collect(const struct route_index *x, struct str ns, uint32_t term,
                    struct route_index_keys *keys)
{
    for (uint32_t at = *bucket_of(x, term); at != 0; at = posting_at(x, at)->next) {
        struct model_ref ref = {0};
        if (posting_at(x, at)->term == term && model_key_parse(key_at(x, at), &ref) &&
            str_eq(ref.ns, ns))
            vec_push(keys, key_at(x, at));
    }
}

uint64_t route_index_find(struct route_index *x, struct store_read *read, struct str ns,
                          const struct route_index_terms *terms, struct route_index_keys *ret)
{
    *ret = (struct route_index_keys){0};
    if (terms->n == 0)
        return UINT64_MAX;
    catch_up(x, read, SIZE_MAX);

    uint32_t *sorted = mem_calloc(terms->n, sizeof(*sorted));
    memcpy(sorted, terms->v, terms->n * sizeof(*sorted));
    qsort(sorted, terms->n, sizeof(*sorted), compare_terms);
    for (size_t i = 0; i < terms->n; i++) {
        if (i == 0 || sorted[i] != sorted[i - 1])
            collect(x, ns, sorted[i], ret);
    }
    free(sorted);

    size_t kept = 0;
    if (ret->n > 0)
        qsort(ret->v, ret->n, sizeof(ret->v[0]), compare_keys);
    for (size_t i = 0; i < ret->n; i++) {
        if (kept == 0 || !str_eq(ret->v[i], ret->v[kept - 1]))
            ret->v[kept++] = ret->v[i];
    }
    ret->n = kept;
    return x->revision;
}

void route_index_sample(struct route_index *x, struct store_read *read, uint32_t term, size_t max,
                        struct route_index_keys *keys)
{
    size_t steps = 0;
    if (x->buckets == NULL || x->unread.len > 0 || x->stale_count > 0)
        catch_up(x, read, SIZE_MAX);
    for (uint32_t at = *bucket_of(x, term); at != 0 && keys->n < max && steps++ < SAMPLE_STEPS_MAX;
         at = posting_at(x, at)->next) {
        if (posting_at(x, at)->term == term)
            vec_push(keys, key_at(x, at));
    }
}
