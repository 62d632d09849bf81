/* HTML tag: the syntax within a tag (HTML standard, sections 13.2.5.8 and 13.2.5.32 to 40), and a
 * complete start tag. Nothing is decoded. */
#ifndef CORE_CODEC_HTML_HTML_TAG_H
#define CORE_CODEC_HTML_HTML_TAG_H

#include "core/codec/html/html_names.h"

enum { HTML_TAG_CACHED_MAX = 16 };

enum html_tag_namespace { HTML_TAG_HTML, HTML_TAG_SVG, HTML_TAG_MATH_ML };

/* Positions in the tag. The value is without its quotes. */
struct html_attribute {
    uint32_t start;
    uint32_t name_end;
    uint32_t value;
    uint32_t value_end;
    uint32_t end; /* "a=" ends after its name, or an added attribute would become its value */
};

struct html_tag {
    struct str source; /* borrowed */
    struct html_name *name;
    bool is_self_closing;
    enum html_tag_namespace namespace;
    uint64_t position;      /* among its siblings, from 1 */
    uint64_t type_position; /* among those with its name */
    size_t cached_end;      /* the position after the cached attributes */
    size_t cached_count;
    struct html_attribute cached[HTML_TAG_CACHED_MAX];
};

bool html_tag_is_space(char c);
bool html_tag_ends_name(char c);

/* Returns the end of the tag name that begins at that position. */
size_t html_tag_skip_name(struct str text, size_t at);

/* Takes the end of a tag's name. Returns the position after the tag, or 0 if text ends first. */
size_t html_tag_skip_rest(struct str text, size_t at, bool *ret_is_self_closing);

/* Consumes an attribute of a complete tag. At first, *at is the end of the tag's name. */
bool html_tag_next_attribute(struct str source, size_t *at, struct html_attribute *ret);

/* Makes tag a start tag in the HTML namespace. */
void html_tag_init(struct html_tag *tag, struct str source, struct html_name *name,
                   bool is_self_closing);

/* Finds the value of the first attribute with that name, in any case. */
bool html_tag_find(struct html_tag *tag, struct str name, struct str *ret_value);

static inline bool html_tag_has_end(const struct html_tag *tag)
{
    return tag->namespace == HTML_TAG_HTML ? (tag->name->traits & HTML_NAMES_VOID) == 0
                                           : !tag->is_self_closing;
}

#endif
