#include "base/buf.h"
#include "config/file_text.h"
#include "config/keys.h"
#include "config/keys_text.h"
#include "testing.h"

static void the_table_is_sound(void **state)
{
    (void)state;
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        assert_ptr_equal(keys_find(str_of(k->path)), k);
        assert_non_null(k->doc);
        const char *last = keys_last_name(k->path);
        if (last != k->path) {
            struct str map = {k->path, (size_t)(last - 1 - k->path)};
            const struct keys_key *around = keys_find(map);
            if (around == NULL || around > k || around->type != KEYS_MAP)
                fail_msg("%s is in no map before it", k->path);
        }
        bool number = k->type == KEYS_INT || k->type == KEYS_MS;
        if (number && (k->default_int < k->min || k->default_int > k->max || k->min >= k->max))
            fail_msg("%s has bad limits", k->path);
        assert_int_equal(k->words != NULL, k->type == KEYS_WORD);
        assert_int_equal(k->later != NULL, k->type == KEYS_REFUSED || k->type == KEYS_UNUSED ||
                                               k->type == KEYS_TRANSLATED);
        const struct keys_key *instead = k->instead != NULL ? keys_find(str_of(k->instead)) : NULL;
        if (k->type == KEYS_RENAMED || k->type == KEYS_SWITCH_OFF)
            assert_true(instead != NULL && (instead->type == KEYS_MS || instead->type == KEYS_INT ||
                                            instead->type == KEYS_BOOL));
        if (k->type == KEYS_SWITCH_OFF)
            assert_true(instead->type != KEYS_BOOL && instead->min == 0);
        struct err e = {0};
        if (k->default_text != NULL && k->check(str_of(k->default_text), &e) != ERR_OK)
            fail_msg("the default of %s: %s", k->path, e.msg);
    }
}

/* The row of docs/config.md that describes k. */
static void print_row(struct buf *b, const struct keys_key *k)
{
    bool ok = buf_addf(b, "| `%s` | ", k->path);
    if (keys_is_old(k)) {
        ok = ok && buf_addf(b, "%s | ", k->doc);
        if (k->type == KEYS_RENAMED)
            ok = ok && buf_addf(b, "sets `%s` |\n", k->instead);
        else if (k->type == KEYS_TRANSLATED)
            ok = ok && buf_addf(b, "sets %s |\n", k->later);
        else if (k->type == KEYS_SWITCH_OFF)
            ok = ok && buf_addf(b, "`true` sets `%s` to 0 |\n", k->instead);
        else
            ok = ok && buf_addf(b, "%s: %s |\n", k->type == KEYS_UNUSED ? "no effect" : "refused",
                                k->later);
    } else {
        ok = ok && keys_text_type(b, k) && buf_add(b, STR(" | ")) && keys_text_default(b, k) &&
             buf_addf(b, " | %s |\n", k->doc);
    }
    assert_true(ok);
}

static void the_document_has_a_row_for_every_key(void **state)
{
    (void)state;
    struct buf text;
    struct buf missing;
    struct err e = {0};
    buf_init(&text, 1 << 20);
    buf_init(&missing, 1 << 20);
    if (file_text_read("docs/config.md", &text, &e) != ERR_OK)
        fail_msg("docs/config.md: %s", e.msg);
    for (size_t i = 0; i < keys_count; i++) {
        struct buf row;
        buf_init(&row, 4096);
        print_row(&row, &keys_all[i]);
        if (!str_contains(buf_str(&text), buf_str(&row)))
            assert_true(buf_add(&missing, buf_str(&row)));
        buf_finish(&row);
    }
    if (missing.len > 0)
        (void)fprintf(stderr, "docs/config.md lacks:\n%s", buf_cstr(&missing));
    assert_int_equal(missing.len, 0);
    buf_finish(&text);
    buf_finish(&missing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_is_sound),
        cmocka_unit_test(the_document_has_a_row_for_every_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
