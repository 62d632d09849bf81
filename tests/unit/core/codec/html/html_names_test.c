#include "core/codec/html/html_names.h"
#include "testing.h"

static void expect_trait(unsigned trait, const char *list)
{
    struct html_names names = {0};
    struct str rest = str_of(list);
    for (struct str name; str_next_item(&rest, &name);)
        assert_int_equal(html_names_get(&names, name)->traits & trait, trait);
    assert_int_equal(html_names_get(&names, STR("scripts"))->traits, 0);
    html_names_finish(&names);
}

static void test_every_known_name_is_found(void **state)
{
    (void)state;
    expect_trait(HTML_NAMES_VOID, "area,base,basefont,bgsound,br,col,embed,hr,img,input,keygen,"
                                  "link,meta,param,source,track,wbr");
    expect_trait(HTML_NAMES_RAW_TEXT,
                 "iframe,noembed,noframes,noscript,plaintext,SCRIPT,style,textarea,title,xmp");
    expect_trait(HTML_NAMES_ENDS_FOREIGN,
                 "b,big,blockquote,body,br,center,code,dd,div,dl,dt,em,embed,h1,h2,h3,h4,h5,h6,"
                 "head,hr,i,img,li,listing,menu,meta,nobr,ol,p,pre,ruby,s,small,span,strike,"
                 "strong,sub,sup,table,tt,u,ul,var");
    expect_trait(HTML_NAMES_ENDS_PLAIN, "frameset,math,select,svg");
    expect_trait(HTML_NAMES_ENDS_SELECT, "input,keygen,select,textarea");
    expect_trait(HTML_NAMES_SVG_WITH_HTML, "desc,foreignObject,title");
    expect_trait(HTML_NAMES_MATH_WITH_HTML, "mi,mn,mo,ms,mtext");
}

static void test_only_names_with_a_user_stay(void **state)
{
    (void)state;
    struct html_names names = {0};
    struct html_name *kept = html_names_get(&names, STR("X-\xC3\x89"));
    kept->users++;
    for (uint64_t i = 0; i < 1000; i++) {
        char space[STR_DIGITS_MAX];
        const struct str spelling = str_from_u64(i, space);
        assert_true(html_names_is(html_names_get(&names, spelling), spelling));
    }
    assert_true(names.map.count < 200);
    assert_ptr_equal(html_names_get(&names, STR("x-\xC3\x89")), kept);
    assert_ptr_not_equal(html_names_get(&names, STR("x-\xC3\xA9")), kept);
    html_names_finish(&names);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_known_name_is_found),
        cmocka_unit_test(test_only_names_with_a_user_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
