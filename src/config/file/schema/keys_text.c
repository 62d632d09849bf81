#include "config/file/schema/keys_text.h"

#include <assert.h>
#include <string.h>

#include "config/file/keys/keys.h"
#include "core/base/buf.h"

enum { LINE_MAX_BYTES = 4096 };

static bool add_words(struct buf *b, const struct keys_key *k)
{
    bool ok = true;
    for (const struct keys_word *w = k->words; w->text != NULL; w++) {
        if (strcmp(w->text, keys_word_text(k, w->value)) == 0)
            ok = ok && buf_addf(b, "%s`%s`", w == k->words ? "" : ", ", w->text);
    }
    return ok;
}

static bool add_type(struct buf *b, const struct keys_key *k)
{
    static const char *const names[] = {
        [KEYS_MAP] = "map",
        [KEYS_STRING] = "string",
        [KEYS_STRINGS] = "list of strings",
        [KEYS_HOSTS] = "string or list of strings",
        [KEYS_BOOL] = "boolean",
        [KEYS_IGNORED] = "boolean",
        [KEYS_PAIRS] = "map of names to values",
        [KEYS_USERS] = "list of maps",
        [KEYS_ROLES] = "map of groups to roles",
        [KEYS_RESOURCES] = "map of lists",
    };
    static const char *const units[] = {
        [SCALAR_PLAIN] = "",
        [SCALAR_BYTES] = "size, ",
        [SCALAR_MIB] = "size in MiB, ",
        [SCALAR_SHARE] = "percentage, ",
    };
    if (k->type == KEYS_WORD)
        return add_words(b, k);
    if (k->type == KEYS_INT) {
        return buf_addf(b, "%s%lld to %lld%s", units[k->unit], scalar_number_shown(k->unit, k->min),
                        scalar_number_shown(k->unit, k->max),
                        k->auto_offset != 0 ? ", or `auto`" : "");
    }
    if (k->type == KEYS_MS)
        return buf_addf(b, "duration, %lld to %lld ms", (long long)k->min, (long long)k->max);
    return buf_addf(b, "%s", names[k->type]);
}

static bool add_default(struct buf *b, const struct keys_key *k)
{
    if (k->type == KEYS_WORD && k->default_int == KEYS_AS_LOG_LEVEL)
        return buf_add(b, STR("`log_level`"));
    if (k->type == KEYS_WORD)
        return buf_addf(b, "`%s`", keys_word_text(k, (unsigned)k->default_int));
    if (k->is_auto_by_default)
        return buf_add(b, STR("`auto`"));
    if (k->type == KEYS_INT || k->type == KEYS_MS)
        return buf_addf(b, "`%lld`", scalar_number_shown(k->unit, k->default_int));
    if (k->type == KEYS_BOOL || k->type == KEYS_IGNORED)
        return buf_addf(b, "`%s`", k->default_int != 0 ? "true" : "false");
    return k->default_text == NULL || buf_addf(b, "`%s`", k->default_text);
}

/* Describes the effect of a legacy key. */
static bool add_effect(struct buf *b, const struct keys_key *k)
{
    if (k->type == KEYS_RENAMED)
        return buf_addf(b, "sets `%s`", k->replacement);
    if (k->type == KEYS_TRANSLATED)
        return buf_addf(b, "sets %s", k->note);
    if (k->type == KEYS_SET_ZERO)
        return buf_addf(b, "`true` sets `%s` to 0", k->replacement);
    return buf_addf(b, "%s: %s", k->type == KEYS_UNUSED ? "no effect" : "rejected", k->note);
}

static bool add_line(struct buf *b, const struct keys_key *k)
{
    if (keys_is_legacy(k))
        return buf_addf(b, "old-key\t%s\t%s\t", k->path, k->doc) && add_effect(b, k);
    return buf_addf(b, "%s\t%s\t", k->type == KEYS_IGNORED ? "ignored-key" : "key", k->path) &&
           add_type(b, k) && buf_add(b, STR("\t")) && add_default(b, k) &&
           buf_addf(b, "\t%s\t%s\t%s", k->doc, k->alias != NULL ? k->alias : "",
                    k->reload == KEYS_RESTART ? "restart" : "live");
}

void keys_text_describe(FILE *to)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    for (size_t i = 0; i < keys_count; i++) {
        const bool ok = add_line(&line, &keys_all[i]);
        assert(ok); /* the table is static, so it fits */
        (void)fprintf(to, "%s\n", buf_cstr(&line));
        buf_clear(&line);
    }
    buf_finish(&line);
}
