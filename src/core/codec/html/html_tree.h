/* HTML tree: the part of tree construction (HTML standard, section 13.2.6) that changes how the
 * following input is tokenized: raw text elements, and foreign content. No tree is built. */
#ifndef CORE_CODEC_HTML_HTML_TREE_H
#define CORE_CODEC_HTML_HTML_TREE_H

#include "core/codec/html/html_stack.h"
#include "core/codec/html/html_tag.h"
#include "core/codec/html/html_tokenizer.h"

enum html_tree_status {
    HTML_TREE_OK,
    HTML_TREE_TOO_DEEP,
    /* Browsers may ignore a raw text element in a select or after a frameset, and then run the
     * markup in it. A guess could hide that markup from a sanitizer. */
    HTML_TREE_AMBIGUOUS,
};

/* An element that changes the namespace of its content. */
struct html_boundary {
    uint32_t depth; /* among the tree's open elements */
    enum html_tag_namespace namespace;
};

struct html_tree {
    struct html_tokenizer *tokenizer; /* borrowed */
    struct html_stack open;           /* the boundaries, and the HTML elements within them */
    struct {
        VEC_OF(struct html_boundary);
    } boundaries;
    enum html_tag_namespace namespace;
    bool is_in_select;
    bool has_frameset;
    uint64_t select_templates; /* open in that select */
};

void html_tree_finish(struct html_tree *t);
size_t html_tree_size(const struct html_tree *t);

/* Also sets the tag's namespace. The caller keeps the name of a raw text element until it ends. */
enum html_tree_status html_tree_start_tag(struct html_tree *t, struct html_tag *tag)
    __attribute__((warn_unused_result));

void html_tree_end_tag(struct html_tree *t, const struct html_name *name);

/* In plain HTML, no end tag and few start tags have an effect. */
static inline bool html_tree_is_plain(const struct html_tree *t)
{
    return t->boundaries.n == 0 && !t->is_in_select && !t->has_frameset;
}

#endif
