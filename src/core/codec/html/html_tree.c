#include "core/codec/html/html_tree.h"

void html_tree_finish(struct html_tree *t)
{
    vec_finish(&t->open);
    vec_finish(&t->boundaries);
}

size_t html_tree_size(const struct html_tree *t)
{
    return t->open.cap * sizeof(t->open.v[0]) + t->boundaries.cap * sizeof(t->boundaries.v[0]);
}

static void set_namespace(struct html_tree *t, enum html_tag_namespace namespace)
{
    t->namespace = namespace;
    t->tokenizer->allows_cdata = namespace != HTML_TAG_HTML;
}

static bool enter(struct html_tree *t, const struct html_tag *tag,
                  enum html_tag_namespace namespace)
{
    if (tag->is_self_closing)
        return true;
    if (!html_stack_push(&t->open, tag->name))
        return false;
    vec_push(&t->boundaries, ((struct html_boundary){(uint32_t)t->open.n, namespace}));
    set_namespace(t, namespace);
    return true;
}

static void leave(struct html_tree *t)
{
    const size_t n = --t->boundaries.n;
    html_stack_cut(&t->open, t->boundaries.v[n].depth - 1);
    set_namespace(t, n > 0 ? t->boundaries.v[n - 1].namespace : HTML_TAG_HTML);
}

static void leave_foreign_content(struct html_tree *t)
{
    while (t->namespace != HTML_TAG_HTML)
        leave(t);
}

static bool ends_foreign_content(struct html_tag *tag)
{
    struct str value;
    if (!html_names_is(tag->name, STR("font")))
        return (tag->name->traits & HTML_NAMES_ENDS_FOREIGN) != 0;
    return html_tag_find(tag, STR("color"), &value) || html_tag_find(tag, STR("face"), &value) ||
           html_tag_find(tag, STR("size"), &value);
}

/* Takes a foreign element. */
static bool contains_html(struct html_tag *tag)
{
    struct str encoding;
    if (tag->namespace == HTML_TAG_SVG)
        return (tag->name->traits & HTML_NAMES_SVG_WITH_HTML) != 0;
    if (!html_names_is(tag->name, STR("annotation-xml")))
        return (tag->name->traits & HTML_NAMES_MATH_WITH_HTML) != 0;
    return html_tag_find(tag, STR("encoding"), &encoding) &&
           (str_eq_nocase(encoding, STR("text/html")) ||
            str_eq_nocase(encoding, STR("application/xhtml+xml")));
}

/* Notes a start tag. Returns true if a browser may ignore it. */
static bool track_ignored(struct html_tree *t, const struct html_name *name)
{
    if (t->has_frameset)
        return !html_names_is(name, STR("noframes"));
    if (!t->is_in_select) {
        t->is_in_select = html_names_is(name, STR("select"));
        t->has_frameset = html_names_is(name, STR("frameset"));
    } else if (html_names_is(name, STR("template"))) {
        t->select_templates++;
    } else if (t->select_templates == 0 && (name->traits & HTML_NAMES_ENDS_SELECT) != 0) {
        t->is_in_select = false;
    } else {
        return t->select_templates > 0 || !html_names_is(name, STR("script"));
    }
    return false;
}

static void begin_raw_text(struct html_tokenizer *tokenizer, const struct html_name *name)
{
    tokenizer->raw_text_tag = name->node.key;
    tokenizer->mode = html_names_is(name, STR("script"))      ? HTML_MODE_SCRIPT
                      : html_names_is(name, STR("plaintext")) ? HTML_MODE_PLAIN_TEXT
                                                              : HTML_MODE_RAW_TEXT;
}

/* Returns false if too many elements are open. */
static bool insert(struct html_tree *t, struct html_tag *tag)
{
    const bool is_svg = html_names_is(tag->name, STR("svg"));
    if (is_svg || html_names_is(tag->name, STR("math"))) {
        tag->namespace = is_svg ? HTML_TAG_SVG : HTML_TAG_MATH_ML;
        return enter(t, tag, tag->namespace);
    }
    if (t->namespace != HTML_TAG_HTML && !ends_foreign_content(tag)) {
        tag->namespace = t->namespace;
        return !contains_html(tag) || enter(t, tag, HTML_TAG_HTML);
    }
    leave_foreign_content(t);
    if ((tag->name->traits & HTML_NAMES_RAW_TEXT) != 0)
        begin_raw_text(t->tokenizer, tag->name);
    return t->boundaries.n == 0 || !html_tag_has_end(tag) || html_stack_push(&t->open, tag->name);
}

enum html_tree_status html_tree_start_tag(struct html_tree *t, struct html_tag *tag)
{
    const unsigned traits = tag->name->traits;
    if (html_tree_is_plain(t) && (traits & (HTML_NAMES_RAW_TEXT | HTML_NAMES_ENDS_PLAIN)) == 0)
        return HTML_TREE_OK;
    if (track_ignored(t, tag->name) && (traits & HTML_NAMES_RAW_TEXT) != 0)
        return HTML_TREE_AMBIGUOUS;
    return insert(t, tag) ? HTML_TREE_OK : HTML_TREE_TOO_DEEP;
}

void html_tree_end_tag(struct html_tree *t, const struct html_name *name)
{
    if (html_tree_is_plain(t))
        return;
    if (t->select_templates > 0)
        t->select_templates -= html_names_is(name, STR("template")) ? 1 : 0;
    else if (html_names_is(name, STR("select")))
        t->is_in_select = false;
    if (html_names_is(name, STR("p")) || html_names_is(name, STR("br")))
        leave_foreign_content(t);
    if (t->boundaries.n == 0)
        return;
    const size_t depth = html_stack_find(&t->open, name);
    if (depth > t->boundaries.v[t->boundaries.n - 1].depth)
        html_stack_cut(&t->open, depth - 1);
    else if (depth == t->open.n)
        leave(t);
}
