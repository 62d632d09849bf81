#include "core/codec/html/html_scan.h"
#include "testing.h"

enum { ALL = HTML_WANT_TEXT | HTML_WANT_COMMENTS | HTML_WANT_DOCTYPE, TRACE_MAX = 1 << 26 };

#define BYTES(array) ((struct str){(const char *)(array), sizeof(array)})

static const struct html_step ANY[] = {{.entry = HTML_TARGET_PASS}};
static const struct html_selectors_code EVERY = {.steps = {(const char *)ANY, sizeof(ANY)}};

static void add(struct buf *b, struct str s)
{
    assert_true(buf_add(b, s));
}

static void describe_start_tag(struct buf *out, const uint32_t *cells, struct str source)
{
    static const char *const namespaces[] = {"", "svg:", "math:"};
    assert_true(buf_addf(out, "<%s%.*s", namespaces[cells[HTML_CELL_NAMESPACE]],
                         STR_ARG(str_slice(source, 1, cells[HTML_CELL_INNER_END]))));
    const uint32_t *a = cells + HTML_CELL_RULES;
    for (uint32_t i = 0; i < cells[HTML_CELL_COUNT]; i++, a++)
        assert_true(*a == 0 || buf_addf(out, "#%u", *a));
    for (; a < cells + cells[HTML_CELL_SIZE]; a += 5) {
        assert_true(buf_addf(out, " %.*s=%.*s", STR_ARG(str_slice(source, a[0], a[1])),
                             STR_ARG(str_slice(source, a[2], a[3]))));
    }
    add(out, cells[HTML_CELL_HAS_END] != 0 ? STR(">") : STR("/>"));
}

/* Text ends with "$", and an end tag has the count of the matched elements that it closes. */
static void describe(struct buf *out, const uint32_t *cells, struct str text)
{
    const struct str source =
        str_slice(str_skip(text, cells[HTML_CELL_SOURCE]), 0, cells[HTML_CELL_LENGTH]);
    const struct str inner = str_slice(source, cells[HTML_CELL_INNER], cells[HTML_CELL_INNER_END]);
    switch (cells[HTML_CELL_EVENT]) {
    case HTML_EVENT_START_TAG:
        describe_start_tag(out, cells, source);
        break;
    case HTML_EVENT_END_TAG:
        assert_true(buf_addf(out, "</%u>", cells[HTML_CELL_COUNT]));
        break;
    case HTML_EVENT_TEXT_END:
        add(out, STR("$"));
        break;
    case HTML_EVENT_COMMENT:
        assert_true(buf_addf(out, "(%.*s)", STR_ARG(inner)));
        break;
    case HTML_EVENT_DOCTYPE:
        assert_true(buf_addf(out, "{%.*s}", STR_ARG(inner)));
        break;
    default:
        add(out, source);
    }
}

static enum html_event advance(struct html_scan *s, int64_t work, struct buf *out)
{
    struct html_events events;
    html_events_init(&events);
    const enum html_event last = html_scan_advance(s, work, &events);
    for (size_t at = 0; at < events.cells.n; at += events.cells.v[at + HTML_CELL_SIZE])
        describe(out, events.cells.v + at, buf_str(&events.text));
    html_events_finish(&events);
    return last;
}

/* Returns false after a failure. Selectors pause as often as they can. */
static bool feed(struct html_scan *s, struct str chunk, bool is_last, struct buf *out)
{
    enum html_event last = HTML_EVENT_PAUSE;
    assert_true(html_scan_write(s, chunk, is_last));
    while (last == HTML_EVENT_PAUSE)
        last = advance(s, 1, out);
    return last == HTML_EVENT_DONE;
}

static void expect_with(const struct html_selectors_code *code, unsigned wants, const char *html,
                        const char *expected)
{
    const struct str text = str_of(html);
    for (size_t size = 1; size <= text.len; size++) {
        struct html_scan *s = html_scan_create(code, wants);
        struct buf out;
        bool is_ok = true;
        buf_init(&out, TRACE_MAX);
        for (size_t at = 0; at < text.len && is_ok; at += size) {
            const size_t end = at + size < text.len ? at + size : text.len;
            is_ok = feed(s, str_slice(text, at, end), false, &out);
        }
        if (is_ok)
            (void)feed(s, STR(""), true, &out);
        assert_str(buf_str(&out), expected);
        buf_finish(&out);
        html_scan_destroy(s);
    }
}

static void expect(const char *html, const char *expected)
{
    expect_with(&EVERY, ALL, html, expected);
}

static void test_tags_and_declarations(void **state)
{
    (void)state;
    expect("<!docType a><A B=1/ c d = \"e>\"f='' =g h=>1 < 2</a x='>'>",
           "{ a}<A B=1/ c= d=e> f= =g= h=>1 < 2$</1>");
    expect("<!--><!---><!---!>--><!--a--!><?b></ c></><![CDATA[><br>]]>",
           "()()(-!>)(a)(?b)( c)([CDATA[)<br/>]]>$");
    expect("<ul><li><li></b></UL></li><p/>", "<ul><li><li></3><p>");
    expect("a<b c='>", "a$");
    expect("<!--a--!", "(a)");
    expect("a</", "a</$");
}

static void test_raw_text(void **state)
{
    (void)state;
    expect("<title><b></titles></TITLE/><b>", "<title><b></titles>$</1><b>");
    expect("<script><!--<script></script>--></script><b>",
           "<script><!--<script></script>-->$</1><b>");
    expect("<script><!--><script></script><b>", "<script><!--><script>$</1><b>");
    expect("<script><!--<script>--></script><b>", "<script><!--<script>-->$</1><b>");
    expect("<plaintext></plaintext>", "<plaintext></plaintext>$");
}

static void test_foreign_content(void **state)
{
    (void)state;
    expect("<svg><style><g/></style><![CDATA[<b>]]><desc><style><a></style></desc><a></svg><a/>",
           "<svg:svg><svg:style><svg:g/></1><b>$<svg:desc><style><a>$</1></1><svg:a></2><a>");
    expect("<svg><font/><font size><xmp><a>", "<svg:svg><svg:font/><font size=><xmp><a>$");
    expect("<svg></p><a><svg/><a>", "<svg:svg><a><svg:svg/><a>");
    expect("<math><mi><a></a></mi><annotation-xml><a><annotation-xml encoding=TEXT/html><a>",
           "<math:math><math:mi><a></1></1><math:annotation-xml><math:a>"
           "<math:annotation-xml encoding=TEXT/html><a>");
}

static void test_ambiguous_raw_text_fails(void **state)
{
    (void)state;
    expect("<select><script></script><textarea>", "<select><script></1><textarea>");
    expect("<select></select><xmp>", "<select></1><xmp>");
    expect("<select><template></select><script>",
           "<select><template></2><script> in <select> is ambiguous: its content may be text or "
           "markup");
    expect("<frameset><noframes></noframes><XMP>",
           "<frameset><noframes></1><xmp> after <frameset> is ambiguous: its content may be text "
           "or markup");
}

static void test_combinators_and_wants(void **state)
{
    (void)state;
    /* "a b" with text, and "a > b, a > b" with comments */
    const struct html_test_code tests[] = {{.on_pass = HTML_TARGET_PASS, .b = 1},
                                           {.on_pass = HTML_TARGET_PASS, .b = 1}};
    const uint32_t a = HTML_TARGET_TEST;
    const uint32_t b = HTML_TARGET_TEST + 1;
    const struct html_step steps[] = {
        {a, HTML_LINK_DESCENDANT, 1, 0}, {b, HTML_LINK_NONE, 1, HTML_WANT_TEXT},
        {a, HTML_LINK_CHILD, 2, 0},      {b, HTML_LINK_NONE, 2, HTML_WANT_COMMENTS},
        {a, HTML_LINK_CHILD, 2, 0},      {b, HTML_LINK_NONE, 2, 0},
    };
    const struct html_selectors_code code = {BYTES(tests), BYTES(steps), STR("ab")};
    expect_with(&code, 0, "<b>0<a>1<i><b>2<!>3</i><br><b><i>4<!></a><b>5",
                "<b#1>2$3$</1><b#1#2>4$()</1>");
}

static void expect_test(struct html_test_code test, const char *strings, const char *html,
                        const char *expected)
{
    const struct html_step steps[] = {{.entry = HTML_TARGET_TEST}};
    test.on_pass = HTML_TARGET_PASS;
    const struct html_selectors_code code = {
        {(const char *)&test, sizeof(test)}, BYTES(steps), str_of(strings)};
    expect_with(&code, 0, html, expected);
}

static void test_positions(void **state)
{
    (void)state;
    const char *html = "<p 1><p 2></p><p 3></p></p><br 4><p 5>";
    expect_test((struct html_test_code){.op = HTML_OPERATOR_TYPE, .b = 2}, "", html,
                "<p 3=></1><p 5=>");
    expect_test((struct html_test_code){.op = HTML_OPERATOR_CHILD, .a = -2, .b = 4}, "", html,
                "<p 3=></1><br 4=/>");
}

static void test_attribute_operators(void **state)
{
    (void)state;
    static const struct {
        uint32_t op;
        uint32_t comparison;
        const char *strings; /* a name of one byte, and a value */
        const char *html;
        const char *expected;
    } cases[] = {
        {HTML_OPERATOR_EQUALS, 0, "ax", "<i A=x><i a=X><i a=y a=x>", "<i A=x>"},
        {HTML_OPERATOR_EQUALS, HTML_COMPARISON_CASELESS_IN_HTML, "ax", "<i a=X><svg a=X>",
         "<i a=X>"},
        {HTML_OPERATOR_ELEMENT, 0, "ax", "<i a='y\tx'><i a=xx>", "<i a=y\tx>"},
        {HTML_OPERATOR_START, 0, "ax", "<i a=xy><i a=yx>", "<i a=xy>"},
        {HTML_OPERATOR_END, 0, "ax", "<i a=xy><i a=yx>", "<i a=yx>"},
        {HTML_OPERATOR_ANY, HTML_COMPARISON_CASELESS, "axY", "<i a=1Xy2><i a=yx>", "<i a=1Xy2>"},
        {HTML_OPERATOR_ANY, 0, "a", "<i a=x>", ""},
        {HTML_OPERATOR_HYPHEN, 0, "ax", "<i a=x><i a=x-y><i a=xy>", "<i a=x><i a=x-y>"},
        {HTML_OPERATOR_END, HTML_COMPARISON_REPAIRED, "a\xEF\xBF\xBD", "<i a=\xE9><i a=\xC3\xA9>",
         "<i a=\xE9>"},
        {HTML_OPERATOR_EXISTS, 0, "z", "<i a b c d e f g h i j k l m n o p q z><i a=z>",
         "<i a= b= c= d= e= f= g= h= i= j= k= l= m= n= o= p= q= z=>"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct html_test_code test = {.op = cases[i].op,
                                            .comparison = cases[i].comparison,
                                            .a = 1,
                                            .b = (int32_t)strlen(cases[i].strings) - 1};
        expect_test(test, cases[i].strings, cases[i].html, cases[i].expected);
    }
}

static void test_malformed_code_is_rejected(void **state)
{
    (void)state;
    const struct html_test_code tests[] = {{.on_pass = HTML_TARGET_TEST},
                                           {.on_fail = HTML_TARGET_TEST},
                                           {.op = 99},
                                           {.a = -1},
                                           {.b = 1}};
    const struct html_step steps[] = {{.entry = HTML_TARGET_TEST}, {.link = HTML_LINK_CHILD}};
    for (size_t i = 0; i < ARRAY_LEN(tests); i++) {
        const struct html_selectors_code code = {
            .tests = {(const char *)&tests[i], sizeof(*tests)}};
        assert_null(html_scan_create(&code, 0));
    }
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        const struct html_selectors_code code = {
            .steps = {(const char *)&steps[i], sizeof(*steps)}};
        assert_null(html_scan_create(&code, 0));
    }
}

/* Writes that many chunks, each of before, its number, and after. Returns false after a failure. */
static bool repeat(struct html_scan *s, const char *before, const char *after, unsigned count,
                   struct buf *out)
{
    struct buf chunk;
    bool is_ok = true;
    buf_init(&chunk, HTML_INPUT_CHUNK_MAX);
    for (unsigned i = 0; i < count && is_ok; i++) {
        buf_clear(&chunk);
        assert_true(buf_addf(&chunk, "%s%u%s", before, i, after));
        is_ok = feed(s, buf_str(&chunk), false, out);
    }
    buf_finish(&chunk);
    return is_ok;
}

static void expect_limit(const char *before, const char *after, unsigned count, const char *message)
{
    struct html_scan *s = html_scan_create(&(struct html_selectors_code){0}, 0);
    struct buf out;
    buf_init(&out, TRACE_MAX);
    assert_false(repeat(s, before, after, count, &out));
    assert_str(buf_str(&out), message);
    assert_false(html_scan_write(s, STR(">"), true));
    buf_finish(&out);
    html_scan_destroy(s);
}

static void test_limits(void **state)
{
    (void)state;
    static char name[60000];
    memset(name, 'a', sizeof(name) - 1);
    name[0] = '<';
    expect_limit("<a", ">", 32769, "more than 32768 elements are open");
    expect_limit(name, "", 53, "a tag or comment has more than 3145728 bytes");
    expect_limit(name, ">", 560,
                 "tag names and the state of selectors take more than 33554432 bytes");
}

static void test_an_endless_document_takes_little_memory(void **state)
{
    (void)state;
    static char text[HTML_INPUT_CHUNK_MAX];
    struct html_scan *s = html_scan_create(&(struct html_selectors_code){0}, 0);
    struct buf out;
    buf_init(&out, TRACE_MAX);
    assert_true(repeat(s, "<p><x-", "></p>", 5000, &out));
    assert_true(feed(s, BYTES(text), false, &out));
    assert_true(html_scan_size(s) > sizeof(text));
    html_scan_release(s);
    assert_true(html_scan_size(s) < 16384);
    buf_finish(&out);
    html_scan_destroy(s);
}

static void test_matching_pauses_within_a_tag(void **state)
{
    (void)state;
    const struct html_step steps[] = {{.entry = HTML_TARGET_PASS}, {.entry = HTML_TARGET_PASS}};
    struct html_scan *s = html_scan_create(&(struct html_selectors_code){.steps = BYTES(steps)}, 0);
    struct buf out;
    buf_init(&out, TRACE_MAX);
    assert_true(html_scan_write(s, STR("<a>"), false));
    assert_int_equal(advance(s, 1, &out), HTML_EVENT_PAUSE);
    assert_false(html_scan_write(s, STR("<b>"), false));
    html_scan_release(s);
    assert_int_equal(advance(s, 1, &out), HTML_EVENT_DONE);
    assert_str(buf_str(&out), "<a>");
    buf_finish(&out);
    html_scan_destroy(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tags_and_declarations),
        cmocka_unit_test(test_raw_text),
        cmocka_unit_test(test_foreign_content),
        cmocka_unit_test(test_ambiguous_raw_text_fails),
        cmocka_unit_test(test_combinators_and_wants),
        cmocka_unit_test(test_positions),
        cmocka_unit_test(test_attribute_operators),
        cmocka_unit_test(test_malformed_code_is_rejected),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_an_endless_document_takes_little_memory),
        cmocka_unit_test(test_matching_pauses_within_a_tag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
