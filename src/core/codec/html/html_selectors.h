/* HTML selectors: CSS selectors that a start tag and its ancestors decide, compiled by
 * js/runtime/html/selector_code.ts. A step is a compound selector. Its tests name their successors,
 * so :not() needs no recursion, and matching can pause after any test. */
#ifndef CORE_CODEC_HTML_HTML_SELECTORS_H
#define CORE_CODEC_HTML_HTML_SELECTORS_H

#include "core/codec/html/html_tag.h"

/* Where a step goes on. The test with index i is HTML_TARGET_TEST + i. */
enum html_target { HTML_TARGET_FAIL, HTML_TARGET_PASS, HTML_TARGET_TEST };

enum html_operator {
    HTML_OPERATOR_NAME,
    HTML_OPERATOR_CHILD, /* :nth-child() */
    HTML_OPERATOR_TYPE,  /* :nth-of-type() */
    HTML_OPERATOR_EXISTS,
    HTML_OPERATOR_EQUALS,
    HTML_OPERATOR_ELEMENT, /* ~= */
    HTML_OPERATOR_START,
    HTML_OPERATOR_END,
    HTML_OPERATOR_ANY,
    HTML_OPERATOR_HYPHEN,
};

/* Flags for the comparison of a value. */
enum html_comparison {
    HTML_COMPARISON_CASELESS = 1,
    HTML_COMPARISON_CASELESS_IN_HTML = 2,
    HTML_COMPARISON_REPAIRED = 4, /* invalid UTF-8 counts as U+FFFD */
};

/* How the next step's element relates to that of a step. */
enum html_link { HTML_LINK_NONE, HTML_LINK_CHILD, HTML_LINK_DESCENDANT };

/* Flags for the tokens that handlers want, within an element or a document. */
enum html_want { HTML_WANT_TEXT = 1, HTML_WANT_COMMENTS = 2, HTML_WANT_DOCTYPE = 4 };

struct html_test_code {
    uint32_t op;         /* enum html_operator */
    uint32_t comparison; /* enum html_comparison */
    uint32_t on_pass;    /* enum html_target; only an earlier test, like the next */
    uint32_t on_fail;
    /* A position is An+B. Other tests take an attribute's name of a bytes from the strings, and then
     * a value or a tag name of b bytes. */
    int32_t a;
    int32_t b;
};

/* The steps of a selector are adjacent, and its last one has no link. */
struct html_step {
    uint32_t entry; /* enum html_target */
    uint32_t link;  /* enum html_link */
    uint32_t rule;  /* reported for the elements that match the last step */
    uint32_t wants; /* enum html_want, within those */
};

struct html_selectors_code {
    struct str tests; /* of struct html_test_code */
    struct str steps; /* of struct html_step */
    struct str strings;
};

struct html_test {
    struct html_test_code code;
    struct str attribute;
    struct str value;
    struct html_name *name; /* the value, if only that very tag name passes */
};

struct html_selectors {
    struct html_test *tests;
    size_t test_count;
    struct html_step *steps;
    size_t step_count;
    char *strings;
    size_t size; /* in bytes */
};

/* Copies code. Returns false if it is malformed. s needs html_selectors_finish() in either case. */
bool html_selectors_init(struct html_selectors *s, const struct html_selectors_code *code,
                         struct html_names *names) __attribute__((warn_unused_result));
void html_selectors_finish(struct html_selectors *s);

/* Its cost is at most linear in the tag and the test. */
bool html_selectors_passes(const struct html_test *test, struct html_tag *tag);

#endif
