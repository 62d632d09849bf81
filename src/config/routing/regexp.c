#include "config/routing/regexp.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <assert.h>
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"

/* A subject may be as long as a request line, and a repeated group takes steps and memory per byte.
 * The limits therefore grow with the subject, up to SUBJECT_MAX. */
enum {
    MATCH_LIMIT = 20000, /* about a millisecond of backtracking */
    STEPS_PER_BYTE = 4,
    HEAP_LIMIT_KIB = 1024, /* interpreter only; plus 1 KiB per subject byte */
    HEAP_LIMIT_MAX_KIB = 32 * 1024,
    STACK_MIN = 128 * 1024, /* JIT stack, used when the default 32 KiB overflow */
    STACK_PER_BYTE = 256,
    SUBJECT_MAX = 4 * 1024 * 1024,
    NESTING_LIMIT = 50, /* parentheses */
    ERROR_TEXT_SIZE = 160,
    CALL_STEPS = 4,    /* the cost of starting a match */
    FIRST_LIMIT = 128, /* of regexp_match_charged() */
    LIMIT_FACTOR = 8,
    BYTES_PER_STEP = 8,
};

struct regexp {
    unsigned refs;
    bool counted; /* calls count_step() before each item */
    bool tried_jit;
    pcre2_code *code;
    pcre2_match_data *data;
    pcre2_match_context *context;
};

static bool is_whole(enum regexp_mode mode)
{
    return mode != REGEXP_SEARCH && mode != REGEXP_COUNTED;
}

/* Paths are bytes: forbids \C, and stops the source from enabling UTF or UCP mode. A decoded query
 * value may have line breaks, which "." must match, or "%0A" would evade a condition. */
static uint32_t compile_options(enum regexp_mode mode)
{
    uint32_t common =
        PCRE2_NEVER_BACKSLASH_C | PCRE2_NEVER_UTF | PCRE2_NEVER_UCP | PCRE2_DOLLAR_ENDONLY;
    if (is_whole(mode)) {
        return common | PCRE2_ANCHORED | PCRE2_ENDANCHORED | PCRE2_DOTALL |
               (mode == REGEXP_WHOLE_NOCASE ? PCRE2_CASELESS : 0);
    }
    return common | PCRE2_CASELESS | (mode == REGEXP_COUNTED ? PCRE2_AUTO_CALLOUT : 0);
}

static pcre2_code *compile(struct str source, enum regexp_mode mode, int *error, size_t *offset)
{
    pcre2_compile_context *context = pcre2_compile_context_create(NULL);
    if (context == NULL)
        abort();
    (void)pcre2_set_parens_nest_limit(context, NESTING_LIMIT);
    pcre2_code *code = pcre2_compile((PCRE2_SPTR)source.p, source.len, compile_options(mode), error,
                                     offset, context);
    pcre2_compile_context_free(context);
    return code;
}

/* If JIT is unavailable or fails for this expression, PCRE2 uses its interpreter. */
static void jit_once(struct regexp *r)
{
    if (!r->tried_jit)
        (void)pcre2_jit_compile(r->code, PCRE2_JIT_COMPLETE);
    r->tried_jit = true;
}

enum err_code regexp_create(struct str source, enum regexp_mode mode, struct regexp **ret,
                            struct err *e)
{
    if (source.len == 0)
        return err_set(e, ERR_INVALID, "the regular expression is empty");
    if (source.len > REGEXP_SOURCE_MAX)
        return err_set(e, ERR_INVALID, "the regular expression is longer than %d bytes",
                       REGEXP_SOURCE_MAX);
    int error = 0;
    size_t offset = 0;
    pcre2_code *code = compile(source, mode, &error, &offset);
    const bool counted = code != NULL && mode == REGEXP_COUNTED;
    if (code == NULL && mode == REGEXP_COUNTED) /* the callouts may have made it too large */
        code = compile(source, REGEXP_SEARCH, &error, &offset);
    if (code == NULL) {
        PCRE2_UCHAR text[ERROR_TEXT_SIZE] = "";
        (void)pcre2_get_error_message(error, text, sizeof(text));
        return err_set(e, ERR_INVALID, "%s at offset %zu of the regular expression",
                       (const char *)text, offset);
    }

    struct regexp *r = mem_alloc(sizeof(*r));
    r->refs = 1;
    r->counted = counted;
    r->code = code;
    r->data = pcre2_match_data_create(mode == REGEXP_GROUPS ? regexp_group_count(r) + 1 : 1, NULL);
    r->context = pcre2_match_context_create(NULL);
    if (r->data == NULL || r->context == NULL)
        abort();
    /* A request tries few path expressions, so those are JIT-compiled on first use. */
    if (!is_whole(mode))
        jit_once(r);
    *ret = r;
    return ERR_OK;
}

struct regexp *regexp_ref(struct regexp *r)
{
    assert(r->refs > 0);
    r->refs++;
    return r;
}

void regexp_unref(struct regexp *r)
{
    if (r == NULL)
        return;
    assert(r->refs > 0);
    if (--r->refs > 0)
        return;
    pcre2_match_context_free(r->context);
    pcre2_match_data_free(r->data);
    pcre2_code_free(r->code);
    free(r);
}

static int match(const struct regexp *r, struct str subject)
{
    const char *p = subject.p != NULL ? subject.p : "";
    return pcre2_match(r->code, (PCRE2_SPTR)p, subject.len, 0, 0, r->data, r->context);
}

static int match_with_stack(const struct regexp *r, struct str subject)
{
    const size_t size = STACK_MIN + subject.len * STACK_PER_BYTE;
    pcre2_jit_stack *stack = pcre2_jit_stack_create(STACK_MIN, size, NULL);
    if (stack == NULL)
        return PCRE2_ERROR_JIT_STACKLIMIT;
    pcre2_jit_stack_assign(r->context, NULL, stack);
    const int n = match(r, subject);
    pcre2_jit_stack_assign(r->context, NULL, NULL);
    pcre2_jit_stack_free(stack);
    return n;
}

static uint32_t counted_length(struct str subject)
{
    return subject.len < SUBJECT_MAX ? (uint32_t)subject.len : SUBJECT_MAX;
}

/* limit bounds PCRE2's own count of steps, which restarts at each start position. */
static enum regexp_result match_in_steps(const struct regexp *r, struct str subject, uint32_t limit)
{
    const uint32_t heap = HEAP_LIMIT_KIB + counted_length(subject);
    (void)pcre2_set_match_limit(r->context, limit);
    (void)pcre2_set_heap_limit(r->context, heap < HEAP_LIMIT_MAX_KIB ? heap : HEAP_LIMIT_MAX_KIB);
    int n = match(r, subject);
    if (n == PCRE2_ERROR_JIT_STACKLIMIT)
        n = match_with_stack(r, subject);
    if (n >= 0)
        return REGEXP_MATCH;
    return n == PCRE2_ERROR_NOMATCH ? REGEXP_NO_MATCH : REGEXP_LIMIT;
}

static enum regexp_result match_limited(const struct regexp *r, struct str subject, uint32_t limit)
{
    return match_in_steps(r, subject, limit + counted_length(subject) * STEPS_PER_BYTE);
}

enum regexp_result regexp_match(struct regexp *r, struct str subject)
{
    jit_once(r);
    return match_limited(r, subject, MATCH_LIMIT);
}

static int count_step(pcre2_callout_block *block, void *user)
{
    uint32_t *steps = user;
    (void)block;
    if (*steps == 0)
        return PCRE2_ERROR_CALLOUT;
    --*steps;
    return 0;
}

enum regexp_result regexp_match_within(struct regexp *r, struct str subject, uint32_t *steps)
{
    *steps -= *steps < CALL_STEPS ? *steps : CALL_STEPS;
    if (!r->counted) { /* charge the worst case */
        const uint32_t per_position = *steps / (uint32_t)(subject.len + 1);
        *steps = 0;
        return per_position > STEPS_PER_BYTE ? match_limited(r, subject, per_position)
                                             : REGEXP_LIMIT;
    }
    (void)pcre2_set_callout(r->context, count_step, steps);
    const enum regexp_result result = regexp_match(r, subject);
    (void)pcre2_set_callout(r->context, NULL, NULL);
    return result;
}

/* PCRE2 does not report the steps that it took, so the limit starts low and grows. */
enum regexp_result regexp_match_charged(struct regexp *r, struct str subject, uint32_t *work)
{
    const uint32_t len = counted_length(subject);
    const uint32_t highest = MATCH_LIMIT + len * STEPS_PER_BYTE;
    jit_once(r);
    for (uint32_t limit = FIRST_LIMIT;; limit *= LIMIT_FACTOR) {
        limit = limit < highest ? limit : highest;
        const uint32_t cost = limit + len / BYTES_PER_STEP;
        if (cost > *work)
            return REGEXP_LIMIT;
        *work -= cost;
        const enum regexp_result result = match_in_steps(r, subject, limit);
        if (result != REGEXP_LIMIT || limit == highest)
            return result;
    }
}

/* --- groups --- */

static uint32_t number_of(const struct regexp *r, uint32_t what)
{
    uint32_t n = 0;
    (void)pcre2_pattern_info(r->code, what, &n);
    return n;
}

uint32_t regexp_group_count(const struct regexp *r)
{
    return number_of(r, PCRE2_INFO_CAPTURECOUNT);
}

/* An entry of the name table has the group in two bytes, then the name. */
struct str regexp_group_name(const struct regexp *r, uint32_t i, uint32_t *group)
{
    PCRE2_SPTR table = NULL;
    if (i >= number_of(r, PCRE2_INFO_NAMECOUNT))
        return (struct str){0};
    (void)pcre2_pattern_info(r->code, PCRE2_INFO_NAMETABLE, (void *)&table);
    PCRE2_SPTR entry = table + (size_t)i * number_of(r, PCRE2_INFO_NAMEENTRYSIZE);
    *group = (uint32_t)entry[0] << 8 | entry[1];
    return str_of((const char *)entry + 2);
}

struct str regexp_group(const struct regexp *r, struct str subject, uint32_t group)
{
    assert(group < pcre2_get_ovector_count(r->data));
    const PCRE2_SIZE *at = pcre2_get_ovector_pointer(r->data) + 2 * (size_t)group;
    return at[0] <= at[1] && at[1] <= subject.len ? str_slice(subject, at[0], at[1])
                                                  : str_slice(subject, 0, 0);
}

/* --- literal prefix --- */

/* Returns the offset of the "]" that ends the class at offset at. */
static size_t end_of_class(struct str source, size_t at)
{
    at += str_starts(str_skip(source, at), STR("[^")) ? 2 : 1;
    for (const size_t first = at; at < source.len && (source.p[at] != ']' || at == first); at++)
        at += source.p[at] == '\\';
    return at;
}

/* Returns true if parentheses and bars may be something else than groups and alternatives. */
static bool has_irregular_syntax(struct str source)
{
    static const char *const marks[] = {"\\Q", "\\E", "\\c", "(?#", "(?C", "(*", "[:", "(?["};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (str_contains(source, str_of(marks[i])))
            return true;
    }
    return str_contains(source, STR("#")) || str_contains(source, STR(" ")); /* with (?x) */
}

static bool may_have_top_alternatives(struct str source)
{
    size_t depth = 0;
    if (!str_contains(source, STR("|")))
        return false;
    if (has_irregular_syntax(source))
        return true;
    for (size_t at = 0; at < source.len; at++) {
        const char c = source.p[at];
        if (c == '|' && depth == 0)
            return true;
        depth += c == '(';
        depth -= c == ')' && depth > 0;
        at = c == '[' ? end_of_class(source, at) : at + (c == '\\');
    }
    return false;
}

static bool is_alnum(char c)
{
    return (str_lower(c) >= 'a' && str_lower(c) <= 'z') || (c >= '0' && c <= '9');
}

/* A byte counts once the next item shows that no quantifier applies to it. */
size_t regexp_literal_prefix(struct str source, char *out, size_t size)
{
    size_t len = 0;
    size_t at = str_starts(source, STR("^")) ? 1 : 0;
    if (may_have_top_alternatives(source))
        return 0;
    for (; at < source.len && len < size; at++) {
        const char c = source.p[at];
        if (c == '\\' && at + 1 < source.len && !is_alnum(source.p[at + 1]))
            at++;
        else if (!is_alnum(c) && (c == '\0' || strchr("/-_~,=:@%&;!", c) == NULL))
            break;
        out[len++] = source.p[at];
    }
    const struct str rest = str_skip(source, at);
    const bool is_last_certain = rest.len == 0 || rest.p[0] == '.' || rest.p[0] == '$' ||
                                 (rest.p[0] == '(' && !str_starts(rest, STR("(?#"))) ||
                                 (rest.p[0] == '[' && !str_starts(rest, STR("[[:")));
    return is_last_certain || len == 0 ? len : len - 1;
}

/* --- required literals --- */

/* The texts found so far, each followed by a NUL. */
struct literals {
    size_t len;
    size_t item; /* where the last item's texts begin */
    size_t depth;
    struct {
        size_t start;
        bool is_optional; /* it has alternatives, or is a negative assertion */
    } groups[NESTING_LIMIT + 2];
    char text[REGEXP_SOURCE_MAX + 1];
};

static void end_literal(struct literals *l)
{
    if (l->len > 0 && l->text[l->len - 1] != '\0')
        l->text[l->len++] = '\0';
    l->item = l->len;
}

static void add_literal(struct literals *l, char c)
{
    l->item = l->len;
    l->text[l->len++] = str_lower(c);
}

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Returns the offset of the first byte from at that is not in set. */
static size_t span(struct str s, size_t at, const char *set)
{
    while (at < s.len && is_one_of(s.p[at], set))
        at++;
    return at;
}

/* The three functions below read the item at the start of s. They return its length, or 0 if they do
 * not know it. */

static size_t read_group_start(struct literals *l, struct str s)
{
    const bool is_plain = !str_starts(s, STR("(?"));
    const size_t flags = span(s, 2, "imsnJU^-");
    const size_t sign = str_starts(s, STR("(?<")) ? 3 : 2;
    const bool is_assertion = !is_plain && sign < s.len && is_one_of(s.p[sign], "=!");
    size_t len = 0;
    if (!is_plain && flags + 1 < s.len && s.p[flags] == ')') /* only options */
        return is_one_of(s.p[flags + 1], "?*+{") ? 0 : flags + 1;
    if (is_plain)
        len = 1;
    else if (is_assertion)
        len = sign + 1;
    else if (flags < s.len && s.p[flags] == ':')
        len = flags + 1;
    else if (str_starts(s, STR("(?>")) || sign == 3 || str_starts(s, STR("(?P<")))
        len = str_index(s, '>', 0) + 1;
    if (len > s.len || l->depth > NESTING_LIMIT || str_starts(s, STR("(?<*")))
        return 0;
    l->groups[++l->depth].start = l->len;
    l->groups[l->depth].is_optional = is_assertion && s.p[sign] == '!';
    return len;
}

static size_t read_escape(struct literals *l, struct str s)
{
    if (s.len < 2 || (is_alnum(s.p[1]) && !is_one_of(s.p[1], "dDwWsSbBAzZ")))
        return 0;
    if (is_alnum(s.p[1]))
        end_literal(l);
    else
        add_literal(l, s.p[1]);
    return 2;
}

static size_t read_item(struct literals *l, struct str s)
{
    const char c = s.p[0];
    if (c == '\\')
        return read_escape(l, s);
    if (!is_one_of(c, "?*+{}()|[].^$")) {
        add_literal(l, c);
        return 1;
    }
    if (is_one_of(c, "?*+{")) /* any quantifier counts as one that allows zero */
        l->len = l->item;
    end_literal(l);
    if (c == '(')
        return read_group_start(l, s);
    if (c == '|')
        l->groups[l->depth].is_optional = true;
    if (c == ')') {
        if (l->depth == 0)
            return 0;
        l->item = l->groups[l->depth].start;
        l->len = l->groups[l->depth--].is_optional ? l->item : l->len;
    }
    return c == '[' ? end_of_class(s, 0) + 1 : c == '{' ? span(s, 1, "0123456789,") : 1;
}

void regexp_each_literal(struct str source, regexp_literal_fn fn, void *user)
{
    struct literals l = {0};
    if (source.len > REGEXP_SOURCE_MAX || has_irregular_syntax(source))
        return;
    for (size_t i = 0; i < source.len; i++) {
        if ((unsigned char)source.p[i] < ' ')
            return;
    }
    while (source.len > 0) {
        const size_t len = read_item(&l, source);
        if (len == 0 || len > source.len)
            return;
        source = str_skip(source, len);
    }
    end_literal(&l);
    for (size_t at = 0; at < l.len && !l.groups[0].is_optional; at += strlen(l.text + at) + 1)
        fn(user, str_of(l.text + at));
}
