/* Compares the router with a linear scan on random expressions and paths, with a fixed seed. */
#include "config/routing/path_pattern.h"
#include "config/routing/regexp.h"
#include "config/routing/router.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "testing.h"

enum { ROUNDS = 40, ROUTES = 120, CHANGES = 12, FINDS = 60, TEXT_SIZE = 512, MANY = 10000 };

static size_t below(size_t n)
{
    static uint64_t state = 20261229;
    state = state * UINT64_C(6364136223846793005) + 1;
    return (size_t)(state >> 33) % n;
}

#define PICK(list) ((list)[below(ARRAY_LEN(list))])
#define LONG       "/a-segment-that-is-longer-than-one-text-of-the-index"

/* A part of an expression, and two texts that it may match. */
static const struct piece {
    const char *source;
    const char *texts[2];
} PIECES[] = {
    {"/", {"/", "/"}},
    {"a", {"a", "A"}},
    {"B", {"B", "b"}},
    {"/ab", {"/ab", "/aB"}},
    {"/cd1", {"/cd1", "/cd1"}},
    {LONG, {LONG, LONG}},
    {"\\.e", {".e", ".e"}},
    {"fg?", {"f", "fg"}},
    {"fg*?", {"f", "fgg"}},
    {"h+", {"h", "hh"}},
    {"ij{0,2}", {"i", "ijj"}},
    {"k{2}", {"kk", "kk"}},
    {"k{x}", {"k{x}", "k"}},
    {"l\\-?", {"l", "l-"}},
    {"[0-9]+", {"1", "22"}},
    {"[]m(|]", {"]", "("}},
    {"[^]n\\]]", {"x", "y"}},
    {"\\d", {"1", "2"}},
    {"\\x41", {"A", "a"}},
    {"\\Q(o\\E?", {"(", "(o"}},
    {".*", {"", "/x"}},
    {"(/|$)", {"/", ""}},
    {"(?:pq|rs)", {"pq", "rs"}},
    {"(?:tu)?", {"", "tu"}},
    {"(?:t(?:u)v){0}", {"", ""}},
    {"(?:w(?:x|y)z)", {"wxz", "wyz"}},
    {"(?>(?:/|%2[Ff])+)", {"//", "%2f"}},
    {"(?i:Up)", {"up", "UP"}},
    {"(?i)", {"", ""}},
    {"(?-i)", {"", ""}},
    {"(?x)q\t?", {"", "q"}},
    {"(?<one>nm)", {"nm", "nm"}},
    {"(?P<two>nm)*", {"", "nm"}},
    {"(?!no)", {"", ""}},
    {"(?<!no)", {"", ""}},
    {"(?=.|no)", {"", ""}},
    {"(?|aa|bb)", {"aa", "bb"}},
    {"s(?#c)?", {"", "s"}},
    {"(*ACCEPT)z", {"", "z"}},
    {"|/alt", {"", ""}},
};

static const struct {
    const char *before;
    const char *after;
} FRAMES[] = {{"~(?i)(?:/", ").*"}, {"~(?i)/", ""}, {"~/", ""}, {"~^/", "$"}, {"~.*", ""}};

struct route {
    struct path_pattern *pattern;
    struct regexp *regexp;
    const char *method;
    char paths[2][TEXT_SIZE];
    bool is_added;
};

static void append(char text[TEXT_SIZE], const char *more)
{
    const size_t len = strlen(text);
    (void)snprintf(text + len, TEXT_SIZE - len, "%s", more);
}

static void route_init(struct route *r)
{
    for (*r = (struct route){0}; r->pattern == NULL;) {
        char source[TEXT_SIZE] = "";
        const size_t frame = below(ARRAY_LEN(FRAMES));
        *r = (struct route){.method = below(4) == 0 ? "POST" : "GET", .paths = {"/", "/"}};
        append(source, FRAMES[frame].before);
        for (size_t n = 1 + below(5); n > 0; n--) {
            const struct piece *p = &PICK(PIECES);
            append(source, p->source);
            append(r->paths[0], PICK(p->texts));
            append(r->paths[1], PICK(p->texts));
        }
        append(source, FRAMES[frame].after);
        if (path_pattern_create(str_of(source), &r->pattern, NULL) == ERR_OK)
            assert_int_equal(regexp_create(str_of(source + 1), REGEXP_WHOLE, &r->regexp, NULL), 0);
    }
}

static void toggle(struct router *router, struct route *r)
{
    if (r->is_added)
        router_remove(router, r->pattern, str_of(r->method), r);
    r->is_added = !r->is_added && router_add(router, r->pattern, str_of(r->method), r);
}

/* The longer expression wins, then the one that sorts first. */
static bool precedes(const struct route *a, const struct route *b)
{
    const struct str x = path_pattern_text(a->pattern);
    const struct str y = path_pattern_text(b->pattern);
    return x.len != y.len ? x.len > y.len : str_cmp(x, y) < 0;
}

static enum router_result scan(const struct route *routes, struct str path,
                               const struct route **ret)
{
    bool has_path = false;
    for (const struct route *r = routes; r < routes + ROUTES; r++) {
        if (!r->is_added || regexp_match(r->regexp, path) != REGEXP_MATCH)
            continue;
        has_path = true;
        if (strcmp(r->method, "GET") == 0 && (*ret == NULL || precedes(r, *ret)))
            *ret = r;
    }
    return *ret != NULL ? ROUTER_FOUND : has_path ? ROUTER_NO_METHOD : ROUTER_NO_PATH;
}

static bool compare(const struct router *router, const struct route *routes)
{
    const char *path = routes[below(ROUTES)].paths[below(2)];
    const struct route *expected = NULL;
    struct router_match m;
    const enum router_result result = router_find(router, STR("GET"), str_of(path), &m);
    if (result != scan(routes, str_of(path), &expected) ||
        (expected != NULL && m.target != expected)) {
        fail_msg("%s: expected %s", path,
                 expected != NULL ? path_pattern_text(expected->pattern).p : "no route");
    }
    return expected != NULL;
}

static void test_same_winner_as_a_scan(void **state)
{
    (void)state;
    static struct route routes[ROUTES];
    size_t found = 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct router *router = router_create();
        for (size_t i = 0; i < ROUTES; i++) {
            route_init(&routes[i]);
            toggle(router, &routes[i]);
        }
        for (int i = 0; i < CHANGES * FINDS; i++) {
            for (int k = 0; i % FINDS == 0 && k < ROUTES / 8; k++)
                toggle(router, &PICK(routes));
            found += compare(router, routes) ? 1 : 0;
        }
        router_destroy(router);
        for (size_t i = 0; i < ROUTES; i++) {
            path_pattern_unref(routes[i].pattern);
            regexp_unref(routes[i].regexp);
        }
    }
    assert_true(found > ROUNDS * CHANGES * FINDS / 3);
}

static void join(void *user, struct str text)
{
    assert_true(buf_addf(user, "<%.*s>", STR_ARG(text)));
}

static void test_literals(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"(?i)(?:/API/r1(/|$)(.*)).*", "</api/r1>"},
        {"/api/v[0-9]+/r1/\\d+\\.json", "</api/v></r1/><.json>"},
        {"(?>(?:/|%2[Ff])+)api(?<id>/x)", "<api></x>"},
        {"/abc?d(ef)?(?!gh)i{2}", "</ab><d>"},
        {"/(?<=(?=.*\\.php$)(?!(?=ab))(?=c|d)(?=ef)?.).*", "</><.php>"},
        {"/a|/b", ""},
        {"(?x)/a", ""},
        {"/a\\x41", ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct buf b;
        buf_init(&b, TEXT_SIZE);
        regexp_each_literal(str_of(rows[i][0]), join, &b);
        assert_str(buf_str(&b), rows[i][1]);
        buf_finish(&b);
    }
}

/* Trying each of them would exceed the work limit of a lookup. */
static void test_many_expressions(void **state)
{
    (void)state;
    static const char *const forms[][2] = {{"~(?i)(?:/api/v1/r", "(/|$)(.*)).*"},
                                           {"~/api/v[0-9]+/r", "/[0-9]+"}};
    for (size_t f = 0; f < ARRAY_LEN(forms); f++) {
        static char targets[MANY];
        struct router *router = router_create();
        struct router_match m;
        char text[TEXT_SIZE];
        for (int i = 0; i < MANY; i++) {
            struct path_pattern *p = NULL;
            (void)snprintf(text, sizeof(text), "%s%d%s", forms[f][0], i, forms[f][1]);
            assert_int_equal(path_pattern_create(str_of(text), &p, NULL), ERR_OK);
            assert_true(router_add(router, p, STR("GET"), &targets[i]));
            path_pattern_unref(p);
        }
        for (int i = 0; i < MANY; i += 37) {
            (void)snprintf(text, sizeof(text), "/api/v1/r%d/77", i);
            assert_int_equal(router_find(router, STR("GET"), str_of(text), &m), ROUTER_FOUND);
            assert_ptr_equal(m.target, &targets[i]);
            assert_int_equal(router_find(router, STR("PUT"), str_of(text), &m), ROUTER_NO_METHOD);
        }
        assert_int_equal(router_find(router, STR("GET"), STR("/api/v1/x"), &m), ROUTER_NO_PATH);
        router_destroy(router);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_same_winner_as_a_scan),
        cmocka_unit_test(test_literals),
        cmocka_unit_test(test_many_expressions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
