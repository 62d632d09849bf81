#include "programs/cli/import/kong_routes/kong_path_variants.h"

#include "config/routing/regexp.h"
#include "core/base/buf.h"
#include "core/codec/json/json.h"
#include "core/codec/url.h"

/* Past these limits the patterns for repeated slashes are fewer and wider. */
enum { NARROW_CLAIMS_MAX = 300, NARROW_SEGMENTS_MAX = 8 };

static bool needs_guard(const struct kong_claim *c)
{
    return c->is_contested && !c->is_dormant && !c->is_shadowed;
}

/* Returns false if p is NULL. */
static bool add(json_t *all, const struct kong_claim *c, const struct kong_pattern *p)
{
    if (p == NULL)
        return false;
    const json_t *existing = json_array_get(json_object_get(all, p->key.p), 1);
    (void)json_object_set_new_nocheck(
        all, p->key.p,
        json_pack("[o, I]", json_text_string(p->text), json_integer_value(existing) | c->methods));
    return true;
}

/* --- repeated slashes --- */

/* Counts the slashes of p whose repetition prevents a match. A final "/" + "*" also matches
 * "//". */
static size_t count_slashes(const struct kong_pattern *p)
{
    return p->n - (p->end == KONG_PATTERN_REST && p->v[p->n - 1].text.len == 0 ? 1 : 0);
}

/* Adds the path with slash number at doubled, and all paths that also repeat a later slash. */
static bool add_doubled(json_t *all, const struct kong_claim *c, struct kong_regex_pool *pool,
                        size_t at)
{
    const struct kong_pattern *p = c->pattern;
    struct kong_segment v[NARROW_SEGMENTS_MAX + 1] = {0};
    for (size_t i = 0; i < p->n; i++)
        v[i < at ? i : i + 1] = p->v[i];
    const struct kong_pattern *doubled = kong_pattern_create(pool, v, p->n + 1, p->end);
    bool ok = add(all, c, doubled);
    for (size_t n = at; ok && n < count_slashes(p); n++)
        ok = add(all, c, kong_pattern_cut(pool, doubled, n + 1, 2, KONG_PATTERN_REST));
    return ok;
}

json_t *kong_path_variants_slashes(const struct kong_claims *claims, struct kong_regex_pool *pool)
{
    json_t *all = json_object();
    size_t count = 0;
    for (size_t i = 0; i < claims->n; i++)
        count += needs_guard(&claims->v[i]) ? 1 : 0;
    for (size_t i = 0; i < claims->n; i++) {
        const struct kong_claim *c = &claims->v[i];
        const bool is_narrow = count <= NARROW_CLAIMS_MAX && c->pattern->n <= NARROW_SEGMENTS_MAX;
        for (size_t at = 0; needs_guard(c) && at < count_slashes(c->pattern); at++) {
            if (!is_narrow || !add_doubled(all, c, pool, at))
                (void)add(all, c, kong_pattern_cut(pool, c->pattern, at, 2, KONG_PATTERN_REST));
        }
    }
    return all;
}

/* --- percent-encoding --- */

/* UTF-8 sequences. The lead bytes of digits are those of Unicode's decimal digits. */
#define ANY_CHARACTER "|%[C-F].(?:%[89AB].)+"
#define ANY_DIGIT     "|%(?:D[9BF]|E[01AF]|F0)(?:%[89AB].)+"

/* Appends "|%20" and the like for the characters of a class that Kong decodes and DGate does
 * not. */
static bool add_encoded(struct buf *out, struct kong_regex_pool *pool, struct str class)
{
    const struct kong_regex *r = kong_regex_get(pool, class);
    bool ok = r != NULL;
    for (const char *c = "\t\n\r \"<>[]^`{|}"; ok && *c != '\0'; c++) {
        if (regexp_match(r->rex, (struct str){c, 1}) != REGEXP_NO_MATCH)
            ok = buf_add(out, STR("|")) && url_encode(out, (struct str){c, 1});
    }
    bool has_any = str_eq(class, STR(".")) || str_starts(class, STR("[^"));
    for (size_t i = 0; i < class.len; i++) {
        const bool is_escaped = i > 0 && class.p[i - 1] == '\\';
        has_any = has_any || (unsigned char)class.p[i] >= 0x80 ||
                  (is_escaped && str_contains(STR("wWsSDpPxu"), str_slice(class, i, i + 1)));
    }
    if (has_any)
        return ok && buf_add(out, STR(ANY_CHARACTER));
    return ok && (!str_contains(class, STR("\\d")) || buf_add(out, STR(ANY_DIGIT)));
}

/* Returns true if a token matches encoded characters without decoding, as "[^/]+" does. */
static bool matches_encoded(struct kong_regex_pool *pool, const struct kong_regex_token *t)
{
    const struct kong_regex_set set = kong_regex_token_set(pool, t);
    bool takes = str_starts(t->quantifier, STR("+")) || str_starts(t->quantifier, STR("*"));
    for (const char *c = "%0123456789ABCDEF"; *c != '\0'; c++)
        takes = takes && kong_regex_set_has(set, *c);
    return takes;
}

const struct kong_regex *kong_path_variants_widen(struct kong_regex_pool *pool,
                                                  const struct kong_regex *r)
{
    struct buf out;
    struct buf more;
    bool ok = true;
    buf_init(&out, REGEXP_SOURCE_MAX);
    buf_init(&more, REGEXP_SOURCE_MAX);
    for (size_t at = 0; ok && at < r->source.len;) {
        const struct kong_regex_token t = kong_regex_token(r->source, at);
        more.len = 0;
        if (t.kind == KONG_REGEX_CLASS && !matches_encoded(pool, &t))
            ok = add_encoded(&more, pool, t.body);
        ok = ok && (more.len == 0 ? buf_add(&out, str_slice(r->source, at, t.end))
                                  : buf_addf(&out, "(?:%.*s%s)%.*s", STR_ARG(t.body),
                                             buf_cstr(&more), STR_ARG(t.quantifier)));
        at = t.end;
    }
    const struct kong_regex *wide = ok ? kong_regex_get(pool, buf_str(&out)) : NULL;
    buf_finish(&out);
    buf_finish(&more);
    return wide;
}

/* Returns an expression for what wide matches and r does not. The parentheses make the router try
 * it first. */
static const struct kong_regex *subtract(struct kong_regex_pool *pool, const struct kong_regex *r,
                                         struct str wide)
{
    return kong_regex_get(pool, kong_regex_pool_printf(pool, "((((((?J)(?!(%s)$)(%.*s))))))",
                                                       r->source.p, STR_ARG(wide)));
}

/* Adds the paths whose first segment that needs decoding is number at. */
static void add_encoded_at(json_t *all, const struct kong_claim *c, struct kong_regex_pool *pool,
                           size_t at)
{
    const struct kong_pattern *p = c->pattern;
    const struct kong_regex *original = p->v[at].regex;
    struct kong_segment v[KONG_PATTERN_SEGMENTS_MAX];
    const struct kong_regex *wide =
        original != NULL ? kong_path_variants_widen(pool, original) : NULL;
    if (wide == original)
        return;
    memcpy(v, p->v, p->n * sizeof(v[0]));
    v[at].regex = wide != NULL ? subtract(pool, original, wide->source) : NULL;
    bool fits = v[at].regex != NULL;
    for (size_t i = at + 1; fits && i < p->n; i++) {
        if (v[i].regex != NULL)
            fits = (v[i].regex = kong_path_variants_widen(pool, v[i].regex)) != NULL;
    }
    if (fits && add(all, c, kong_pattern_create(pool, v, p->n, p->end)))
        return;
    /* That pattern is too long, so any encoded byte in the segment counts. */
    v[at].regex = kong_regex_get(pool, STR("((((((.*%.*))))))"));
    (void)add(all, c, kong_pattern_create(pool, v, at + 1, KONG_PATTERN_SUBTREE));
}

json_t *kong_path_variants_encodings(const struct kong_claims *claims, struct kong_regex_pool *pool)
{
    json_t *all = json_object();
    for (size_t i = 0; i < claims->n; i++) {
        for (size_t at = 0; needs_guard(&claims->v[i]) && at < claims->v[i].pattern->n; at++)
            add_encoded_at(all, &claims->v[i], pool, at);
    }
    return all;
}
