/* HTML names: the tag names of one document. Each exists once, so names compare by address, and
 * what is known about a name needs no further lookup. */
#ifndef CORE_CODEC_HTML_HTML_NAMES_H
#define CORE_CODEC_HTML_HTML_NAMES_H

#include "core/base/hmap.h"

enum { HTML_NAMES_CACHE_BITS = 7, HTML_NAMES_STACKS = 2 };

/* The sets of elements that tree construction distinguishes. */
enum html_names_trait {
    HTML_NAMES_VOID = 1 << 0,
    HTML_NAMES_RAW_TEXT = 1 << 1,
    HTML_NAMES_ENDS_FOREIGN = 1 << 2,
    HTML_NAMES_ENDS_PLAIN = 1 << 3, /* see html_tree_is_plain() */
    HTML_NAMES_ENDS_SELECT = 1 << 4,
    HTML_NAMES_SVG_WITH_HTML = 1 << 5,
    HTML_NAMES_MATH_WITH_HTML = 1 << 6,
};

struct html_name {
    struct hmap_node node; /* its key is the name in lower case */
    unsigned traits;
    uint32_t users;                        /* without one, the next lookup may free it */
    uint32_t innermost[HTML_NAMES_STACKS]; /* for html_stack.c */
    uint32_t sibling_depth;                /* for html_match.c, like the next two */
    bool is_selected;
    uint64_t siblings;
    char text[];
};

/* A zeroed one is empty. */
struct html_names {
    struct hmap map;
    struct html_name *cache[1 << HTML_NAMES_CACHE_BITS];
    size_t size;      /* of all names, in bytes */
    size_t kept_size; /* after the last sweep */
};

void html_names_finish(struct html_names *names);

/* Returns the name with that spelling, which is not empty, in any case of ASCII letters. */
struct html_name *html_names_get(struct html_names *names, struct str spelling);

static inline bool html_names_is(const struct html_name *name, struct str lower)
{
    return str_eq(name->node.key, lower);
}

#endif
