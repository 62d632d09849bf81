/* The expansion, the resources' decoders and the server's keys all report problems. Only the first
 * knows about sites, so hints are added afterwards. A problem's cause decides whether it gets an
 * example. Its location leads to the setting in the file, whose keys select the example. */
#include "config/file/sites/site_hints.h"

#include <stdarg.h>
#include <stdlib.h>

#include "config/file/keys/keys.h"
#include "config/file/sites/site_block.h"
#include "config/file/sites/site_examples.h"
#include "config/file/sites/site_shapes.h"
#include "config/file/sites/site_values.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "config/model/suggestion.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"

enum { TEXT_MAX = 32768, SEARCH_DEPTH = 2, SEARCH_WIDTH = 8, SECTIONS_MAX = 4 };

enum level { AT_TOP, IN_SITE, IN_PATH };

/* The setting that a problem is about. */
struct subject {
    enum level level;
    bool in_policies;
    struct str key;   /* as in the file */
    json_t *whole;    /* its value; or NULL */
    struct str inner; /* the rest of the location: ".basic.admin" */
    json_t *value;    /* of the innermost key of the location that the file has; or NULL */
    struct str last;  /* that key */
};

static const enum model_kind KINDS[] = {MODEL_ROUTE, MODEL_SERVICE, MODEL_DOMAIN};

void site_hints_report_unknown(const char *key, const char *instead, const char *place,
                               struct report *r)
{
    if (instead != NULL)
        report_value(r, place, "is not a key of a site: %s", instead);
    else if (site_block_is_path(key))
        report_problem(r, place, "paths do not nest: write the whole pattern below the host");
    else if (site_block_owner_of(str_of(key), true, NULL) != SITE_BLOCK_UNKNOWN)
        report_problem(r, place, "applies to the whole site: write it below the host");
    else if (!site_shapes_report_glob(key, place, r))
        report_unknown_key(r, place, NULL, "");
}

/* --- from a location to an example --- */

/* Consumes ".KEY" and any indexes from path, and moves *value there. Returns the key, which is empty
 * if *value lacks it. Hosts and patterns contain dots, so the longest key wins. */
static struct str descend(json_t **value, struct str *path)
{
    size_t end = str_starts(*path, STR(".")) ? path->len : 0;
    while (end > 1 && ((end < path->len && strchr(".[", path->p[end]) == NULL) ||
                       json_object_getn(*value, path->p + 1, end - 1) == NULL))
        end--;
    if (end <= 1)
        return STR("");
    const struct str key = str_slice(*path, 1, end);
    uint64_t i = 0;
    *value = json_object_getn(*value, key.p, key.len);
    *path = str_skip(*path, end);
    while (str_starts(*path, STR("[")) && (end = str_index(*path, ']', 0)) < path->len &&
           str_to_u64(str_slice(*path, 1, end), UINT32_MAX, &i)) {
        *value = json_is_array(*value) ? json_array_get(*value, i) : *value;
        *path = str_skip(*path, end + 1);
    }
    return key;
}

/* path follows "sites" in a location. The key is empty if it does not lead to a setting. */
static struct subject find_subject(json_t *sites, struct str path)
{
    struct subject s = {.level = IN_SITE, .value = sites};
    (void)descend(&s.value, &path);
    s.key = descend(&s.value, &path);
    if (s.key.len > 0 && site_block_is_path(s.key.p)) {
        s.level = IN_PATH;
        s.key = descend(&s.value, &path);
    }
    s.in_policies = fields_is_spelling("policies", s.key);
    if (s.in_policies)
        s.key = descend(&s.value, &path);
    if (s.key.len == 0 && !str_starts(path, STR(".")))
        return (struct subject){.level = s.level};
    if (s.key.len == 0) /* a setting that the file lacks */
        return (struct subject){
            .level = s.level, .key = str_skip(path, 1), .last = str_skip(path, 1)};
    s.inner = path;
    s.whole = s.value;
    for (struct str key = s.key; key.len > 0; key = descend(&s.value, &path))
        s.last = key;
    return s;
}

/* NOLINTNEXTLINE(misc-no-recursion): depth limits it */
static const struct site_examples_row *search_value(struct str key, json_t *value, int depth)
{
    const struct site_examples_row *row = NULL;
    void *it = json_object_iter(value);
    if (json_is_boolean(value))
        return site_examples_find_within(key, json_is_true(value) ? STR("true") : STR("false"));
    if (json_is_string(value))
        return site_examples_find_within(key, json_text_str(value));
    /* A key that only repeats the setting, as in rateLimit: {rate: ...}, says the least. */
    const struct site_examples_row *plain = site_examples_find(key);
    for (size_t i = 0; depth > 0 && row == NULL && i < SEARCH_WIDTH; i++) {
        json_t *inner = json_array_get(value, i);
        if (it != NULL) {
            row = site_examples_find_within(key, str_of(json_object_iter_key(it)));
            inner = json_object_iter_value(it);
            it = json_object_iter_next(value, it);
        }
        row = row != NULL ? row : search_value(key, inner, depth - 1);
        row = row != plain || !fields_is_spelling("rateLimit", key) ? row : NULL;
    }
    return row;
}

static const struct site_examples_row *find_example(const struct subject *s)
{
    const struct str whole = {s->key.p, s->key.len + s->inner.len};
    const struct site_examples_row *row = s->inner.len > 0 ? site_examples_find(whole) : NULL;
    if (fields_is_spelling("jwt", s->last) && fields_member(s->value, "secret") != NULL)
        return site_examples_find(STR("jwt.secret"));
    for (struct str rest = s->inner; row == NULL && rest.len > 0;) {
        const size_t end = str_index(rest, '.', 1);
        const struct str name = str_slice(rest, 1, end);
        row = site_examples_find_within(s->key, str_slice(name, 0, str_index(name, '[', 0)));
        rest = str_skip(rest, end);
    }
    row = row != NULL ? row : search_value(s->key, s->value, SEARCH_DEPTH);
    return row != NULL ? row : site_examples_find(s->key);
}

/* --- hints --- */

/* Appends a clause to the message, or a sentence if it ends in a question. */
static void __attribute__((format(printf, 2, 3))) say(char **message, const char *fmt, ...)
{
    struct buf b;
    va_list args;
    const bool asks = str_ends(str_of(*message), STR("?"));
    const bool continues = str_ends(str_of(*message), STR(","));
    const size_t start = str_of(*message).len + 1;
    buf_init(&b, TEXT_MAX);
    va_start(args, fmt);
    if (buf_addf(&b, "%s%s ", *message, asks || continues ? "" : ";") && buf_vaddf(&b, fmt, args)) {
        free(*message);
        *message = buf_take(&b, NULL);
        if (asks && (*message)[start] >= 'a' && (*message)[start] <= 'z')
            (*message)[start] = (char)((*message)[start] - 'a' + 'A');
    }
    va_end(args);
    buf_finish(&b);
}

static bool is_setting(struct str key)
{
    return site_block_owner_of(key, true, NULL) != SITE_BLOCK_UNKNOWN;
}

static const char *where_to_write(const struct subject *s, const struct site_examples_row *row)
{
    if (s->level == AT_TOP)
        return "in a site, ";
    if (s->level == IN_PATH &&
        site_block_owner_of(site_examples_setting(row), false, NULL) == SITE_BLOCK_UNKNOWN)
        return "below the host, ";
    return s->in_policies ? "outside policies, " : "";
}

static bool is_off(const json_t *value)
{
    return json_is_false(value) || str_has_item(STR("off, no, none"), json_text_str(value));
}

/* Returns true if the guess only asks for the feature, or is the word that has selected its row. */
static bool has_no_values(const struct subject *s, const struct site_examples_row *row)
{
    const struct str text = json_text_str(s->whole);
    return s->whole == NULL || json_is_null(s->whole) || json_is_boolean(s->whole) ||
           (json_is_object(s->whole) && json_object_size(s->whole) == 0) ||
           str_has_item(STR("on, yes, off, no"), text) ||
           (text.len > 0 && row != site_examples_find(s->key) &&
            row == site_examples_find_within(s->key, text));
}

/* Returns true if the key is the row's setting, so that its value is what is wrong. */
static bool is_own(const struct subject *s, const struct site_examples_row *row)
{
    struct str name = {0};
    (void)site_block_owner_of(s->key, true, &name);
    return s->level != AT_TOP && name.len > 0 && str_eq(name, site_examples_setting(row));
}

/* Says "write LINES" with the values of the guess, or else that those of the example are not its own.
 * takes is as in the row, or NULL. */
static void say_lines(char **message, const struct subject *s, const struct site_examples_row *row,
                      const char *where, const char *lines, const char *takes)
{
    bool is_whole = has_no_values(s, row);
    char *filled =
        is_whole ? mem_strdup(lines) : site_values_fill(lines, takes, s->key, s->whole, &is_whole);
    /* A note in the same clause already introduces an example. */
    is_whole = is_whole || str_ends(str_of(row->note), STR(","));
    const struct str key = is_own(s, row) ? s->key : STR(""); /* in the user's spelling */
    say(message, "%s%swrite %.*s%s", where, is_whole ? "" : "with your own values, ", STR_ARG(key),
        filled + (key.len > 0 ? strcspn(filled, ":") : 0));
    free(filled);
}

/* A wrong value of the setting itself is worth keeping only if it has another form than the line. */
static bool has_other_form(const struct subject *s)
{
    const struct str text = json_text_str(s->whole);
    const size_t slash = str_index(text, '/', 0);
    if (fields_is_spelling("rateLimit", s->key))
        return slash + 1 >= text.len || text.p[slash + 1] > '9';
    return fields_is_spelling("upstream", s->key)
               ? json_is_integer(s->whole)
               : fields_is_spelling("redirect", s->key) && fields_member(s->whole, "code") != NULL;
}

/* Returns false if row is NULL. */
static bool say_example(char **message, const struct subject *s,
                        const struct site_examples_row *row)
{
    if (row == NULL)
        return false;
    if (row->note != NULL)
        say(message, "%s", row->note);
    if (row->line != NULL) {
        say_lines(message, s, row, where_to_write(s, row), row->line,
                  !is_own(s, row) || has_other_form(s) ? row->takes : NULL);
    }
    if (row->address != NULL)
        say_lines(message, s, row, "below sites, ", row->address, NULL);
    if (row->top != NULL && row->line != NULL)
        say(message, "at the top level, write %s", row->top);
    else if (row->top != NULL)
        say_lines(message, s, row, "at the top level, ", row->top, row->takes);
    return true;
}

/* Names the section of a nested field such as "cache.ttl", if key is that field. */
static void offer_section(char **message, struct str key, const char *path, size_t *count)
{
    const char *name = keys_last_name(path);
    if (name == path || *count == SECTIONS_MAX ||
        !(fields_is_spelling(name, key) || fields_is_spelling(path, key)))
        return;
    say(message, "%s %s below %.*s", (*count)++ == 0 ? "move" : "or move", name,
        (int)(name - path - 1), path);
}

static bool say_section(char **message, struct str key)
{
    const struct policies_table policies = policies_fields();
    size_t count = 0;
    for (size_t i = 0; i < policies.n; i++) {
        const struct policies_field *f = &policies.v[i];
        json_t *alias = json_sprintf("%.*s%s", (int)(keys_last_name(f->path) - f->path), f->path,
                                     f->alias != NULL ? f->alias : keys_last_name(f->path));
        offer_section(message, key, json_string_value(alias), &count);
        json_decref(alias);
    }
    for (size_t k = 0; k < ARRAY_LEN(KINDS); k++) {
        const struct fields_table table = fields_of(KINDS[k]);
        for (size_t i = 0; i < table.n; i++)
            offer_section(message, key, table.v[i].name, &count);
    }
    return count > 0;
}

static bool say_server_key(char **message, struct str key)
{
    for (size_t i = 0; i < keys_count; i++) {
        const char *path = keys_all[i].path;
        const char *name = keys_last_name(path);
        if (keys_is_legacy(&keys_all[i]) || !fields_is_spelling(name, key))
            continue;
        if (name == path)
            say(message, "the server has that setting: move %s to the top level", name);
        else
            say(message, "the server has that setting: move %s below the top-level key %.*s", name,
                (int)(name - path - 1), path);
        return true;
    }
    return false;
}

/* Returns the setting that key misspells, or NULL. */
static const char *suggest(struct str key)
{
    static const char *const own[] = {"upstream", "folder", "module", "guard"};
    struct suggestion s;
    suggestion_init(&s, key);
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        suggestion_offer(&s, own[i]);
    for (const struct policy_schema *const *p = policy_schemas; *p != NULL; p++)
        suggestion_offer(&s, (*p)->fields[0].path);
    for (size_t k = 0; k < ARRAY_LEN(KINDS); k++) {
        const struct fields_table table = fields_of(KINDS[k]);
        for (size_t i = 0; i < table.n; i++) {
            if (is_setting(str_of(table.v[i].name)))
                suggestion_offer(&s, table.v[i].name);
        }
    }
    return s.best;
}

/* A feature's example turns it on, which is the opposite of a guess such as "gzip: off". */
static bool say_off(char **message, const struct subject *s)
{
    const struct site_examples_row *row = find_example(s);
    const struct str setting = site_examples_setting(row);
    const bool is_wrapped = json_object_size(s->value) == 1 &&
                            is_off(json_object_iter_value(json_object_iter(s->value)));
    const bool is_of_key = row == site_examples_find(s->key);
    if (row == NULL || s->inner.len > 0 || !(is_wrapped || (is_of_key && is_off(s->value))))
        return false;
    const bool takes_false =
        site_block_owner_of(setting, true, NULL) == SITE_BLOCK_POLICY ||
        str_has_item(STR("rateLimit, redirectHttps, stripPath, guard"), setting);
    /* {enabled: false} is about the feature, and {listings: false} about a part of it. */
    if (is_wrapped && fields_member(s->value, "enabled") == NULL) {
        if (is_of_key || row->line == NULL)
            return false;
        say(message, "that is off unless you set it: remove the key");
    } else if (row->off != NULL) {
        say(message, "%s", row->off);
    } else if (row->line == NULL) {
        say(message, "turning that off %sis not supported",
            s->level != AT_TOP ? "in a site " : "there ");
    } else if (takes_false) {
        say(message, "to turn that off, %swrite %.*s: false", where_to_write(s, row),
            STR_ARG(setting));
    } else {
        say(message, "that is off unless you set it: remove the key");
    }
    return true;
}

static void explain_key(char **message, const struct subject *s)
{
    if (say_off(message, s) || say_example(message, s, find_example(s)) ||
        say_section(message, s->key) || (s->level != IN_PATH && say_server_key(message, s->key)))
        return;
    const char *name = suggest(s->key);
    const struct site_examples_row *similar = site_examples_find_similar(s->key);
    if (str_starts_nocase(s->key, STR("x-"))) {
        json_auto_t *header = json_pack("{s%:O?}", s->key.p, s->key.len, s->whole);
        const struct subject as_map = {s->level, s->in_policies, s->key, .whole = header};
        (void)say_example(message, &as_map, site_examples_find(STR("headers")));
    } else if (name != NULL) {
        say(message, "did you mean %s?", name);
        if (!is_off(s->value))
            (void)say_example(message, s, site_examples_find(str_of(name)));
    } else if (similar != NULL && similar->line != NULL) {
        say(message, "did you mean %.*s?", STR_ARG(site_examples_setting(similar)));
        if (!is_off(s->value))
            (void)say_example(message, s, similar);
    } else if (!say_example(message, s, similar)) {
        say(message, "expected a path that starts with /, or a setting such as upstream, folder, "
                     "auth, headers or rateLimit: see \"Common settings\" in the manual");
    }
}

static void rephrase(char **message, json_t *text)
{
    if (text != NULL) {
        free(*message);
        *message = mem_strdup(json_string_value(text));
    }
    json_decref(text);
}

/* The decoders of resources do not know the values that only sites accept. */
static void add_site_values(struct model_problem *p, const struct subject *s)
{
    if (p->cause == MODEL_CAUSE_NO_NUMBER && fields_is_spelling("rateLimit", s->key))
        rephrase(&p->text, json_sprintf("expected a rate, got %s", scalar_type_name(s->value)));
    else if (p->code == MODEL_PROBLEM_UNKNOWN_FIELD && p->cause != MODEL_CAUSE_TYPO &&
             fields_is_spelling("auth", s->key) && !s->in_policies &&
             s->inner.len == s->last.len + 1)
        say(&p->text, "a site also has users, usersFile and keys");
}

/* YAML reads 1 as a number, and {client} as a map. */
static bool lacks_quotes(json_t *value)
{
    return json_is_number(value) || json_is_null(json_object_iter_value(json_object_iter(value)));
}

static void explain_value(struct model_problem *p, const struct subject *s)
{
    const struct site_examples_row *row = find_example(s);
    const bool is_nested = s->last.p != s->key.p;
    add_site_values(p, s);
    if (is_nested && p->cause == MODEL_CAUSE_NO_STRING && lacks_quotes(s->value)) {
        say(&p->text, "put it in quotes");
    } else if (!is_nested && json_is_false(s->value) && p->cause != MODEL_CAUSE_OTHER) {
        (void)say_off(&p->text, s);
    } else if (row != NULL && p->cause != MODEL_CAUSE_OTHER) {
        /* An example that lacks the wrong field does not help with it. */
        if (!is_nested || str_contains(str_of(row->line), s->last) ||
            site_examples_find_within(s->key, s->last) != NULL ||
            (p->code == MODEL_PROBLEM_UNKNOWN_FIELD && p->cause != MODEL_CAUSE_TYPO))
            (void)say_example(&p->text, s, row);
    }
}

/* Explains an unknown key at the top level, or directly below "proxy". */
static void explain_stray(char **message, json_t *file, struct str path, bool is_typo)
{
    const bool in_proxy = str_starts(path, STR("proxy."));
    const struct str key = in_proxy ? str_skip(path, strlen("proxy.")) : path;
    json_t *value =
        json_object_getn(in_proxy ? fields_member(file, "proxy") : file, key.p, key.len);
    const struct subject s = {.level = AT_TOP, .key = key, .whole = value, .value = value};
    const struct site_examples_row *row = find_example(&s);
    if ((is_typo && (in_proxy || !is_setting(s.key))) || str_contains(s.key, STR(".")))
        return;
    if (row == NULL && is_setting(s.key))
        say(message, "sites have that setting: move it below a host");
    else if (((row != NULL && row->address == NULL) || !say_server_key(message, s.key)) &&
             !say_off(message, &s))
        (void)say_example(message, &s, row);
}

/* An unknown key in auth may itself be a credential: {admin:PASSWORD}, or {KEY: caller}. s points
 * into the location, which loses that key. */
static void hide_credential(struct model_problem *p, const struct subject *s)
{
    const size_t dot = str_index(s->inner, '.', 1);
    if (!fields_is_spelling("auth", s->key) || s->inner.len == 0 ||
        p->code != MODEL_PROBLEM_UNKNOWN_FIELD || p->cause == MODEL_CAUSE_TYPO)
        return;
    if (str_starts_nocase(s->inner, STR(".key.")) || str_starts_nocase(s->inner, STR(".basic.")))
        p->path[s->inner.p + dot - p->path] = '\0';
    else
        p->path[s->inner.p + strcspn(s->inner.p, ": =") - p->path] = '\0';
}

void site_hints_add(json_t *file, struct report *r)
{
    json_t *sites = fields_member(file, "sites");
    for (size_t i = 0; i < r->problems.n; i++) {
        struct model_problem *p = &r->problems.v[i];
        const size_t key_at = r->parts[i].key_at;
        const struct str path = str_of(key_at > 0 ? p->path + key_at : "");
        if (str_starts(path, STR("sites."))) {
            const struct subject s = find_subject(sites, str_skip(path, strlen("sites")));
            if (p->code == REPORT_UNKNOWN_KEY)
                explain_key(&p->text, &s);
            else
                explain_value(p, &s);
            hide_credential(p, &s);
        } else if (path.len > 0 && p->code == REPORT_UNKNOWN_KEY) {
            explain_stray(&p->text, file, path, p->cause == MODEL_CAUSE_TYPO);
        }
    }
}
