#include "core/codec/html/html_names.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/vec.h"

enum { IDLE_SIZE = 8192, KNOWN_SIZE = 16 };

/* In alphabetical order. */
static const struct known {
    char text[KNOWN_SIZE];
    unsigned traits;
} KNOWN[] = {
    {"area", HTML_NAMES_VOID},
    {"b", HTML_NAMES_ENDS_FOREIGN},
    {"base", HTML_NAMES_VOID},
    {"basefont", HTML_NAMES_VOID},
    {"bgsound", HTML_NAMES_VOID},
    {"big", HTML_NAMES_ENDS_FOREIGN},
    {"blockquote", HTML_NAMES_ENDS_FOREIGN},
    {"body", HTML_NAMES_ENDS_FOREIGN},
    {"br", HTML_NAMES_VOID | HTML_NAMES_ENDS_FOREIGN},
    {"center", HTML_NAMES_ENDS_FOREIGN},
    {"code", HTML_NAMES_ENDS_FOREIGN},
    {"col", HTML_NAMES_VOID},
    {"dd", HTML_NAMES_ENDS_FOREIGN},
    {"desc", HTML_NAMES_SVG_WITH_HTML},
    {"div", HTML_NAMES_ENDS_FOREIGN},
    {"dl", HTML_NAMES_ENDS_FOREIGN},
    {"dt", HTML_NAMES_ENDS_FOREIGN},
    {"em", HTML_NAMES_ENDS_FOREIGN},
    {"embed", HTML_NAMES_VOID | HTML_NAMES_ENDS_FOREIGN},
    {"foreignobject", HTML_NAMES_SVG_WITH_HTML},
    {"frameset", HTML_NAMES_ENDS_PLAIN},
    {"h1", HTML_NAMES_ENDS_FOREIGN},
    {"h2", HTML_NAMES_ENDS_FOREIGN},
    {"h3", HTML_NAMES_ENDS_FOREIGN},
    {"h4", HTML_NAMES_ENDS_FOREIGN},
    {"h5", HTML_NAMES_ENDS_FOREIGN},
    {"h6", HTML_NAMES_ENDS_FOREIGN},
    {"head", HTML_NAMES_ENDS_FOREIGN},
    {"hr", HTML_NAMES_VOID | HTML_NAMES_ENDS_FOREIGN},
    {"i", HTML_NAMES_ENDS_FOREIGN},
    {"iframe", HTML_NAMES_RAW_TEXT},
    {"img", HTML_NAMES_VOID | HTML_NAMES_ENDS_FOREIGN},
    {"input", HTML_NAMES_VOID | HTML_NAMES_ENDS_SELECT},
    {"keygen", HTML_NAMES_VOID | HTML_NAMES_ENDS_SELECT},
    {"li", HTML_NAMES_ENDS_FOREIGN},
    {"link", HTML_NAMES_VOID},
    {"listing", HTML_NAMES_ENDS_FOREIGN},
    {"math", HTML_NAMES_ENDS_PLAIN},
    {"menu", HTML_NAMES_ENDS_FOREIGN},
    {"meta", HTML_NAMES_VOID | HTML_NAMES_ENDS_FOREIGN},
    {"mi", HTML_NAMES_MATH_WITH_HTML},
    {"mn", HTML_NAMES_MATH_WITH_HTML},
    {"mo", HTML_NAMES_MATH_WITH_HTML},
    {"ms", HTML_NAMES_MATH_WITH_HTML},
    {"mtext", HTML_NAMES_MATH_WITH_HTML},
    {"nobr", HTML_NAMES_ENDS_FOREIGN},
    {"noembed", HTML_NAMES_RAW_TEXT},
    {"noframes", HTML_NAMES_RAW_TEXT},
    {"noscript", HTML_NAMES_RAW_TEXT},
    {"ol", HTML_NAMES_ENDS_FOREIGN},
    {"p", HTML_NAMES_ENDS_FOREIGN},
    {"param", HTML_NAMES_VOID},
    {"plaintext", HTML_NAMES_RAW_TEXT},
    {"pre", HTML_NAMES_ENDS_FOREIGN},
    {"ruby", HTML_NAMES_ENDS_FOREIGN},
    {"s", HTML_NAMES_ENDS_FOREIGN},
    {"script", HTML_NAMES_RAW_TEXT},
    {"select", HTML_NAMES_ENDS_PLAIN | HTML_NAMES_ENDS_SELECT},
    {"small", HTML_NAMES_ENDS_FOREIGN},
    {"source", HTML_NAMES_VOID},
    {"span", HTML_NAMES_ENDS_FOREIGN},
    {"strike", HTML_NAMES_ENDS_FOREIGN},
    {"strong", HTML_NAMES_ENDS_FOREIGN},
    {"style", HTML_NAMES_RAW_TEXT},
    {"sub", HTML_NAMES_ENDS_FOREIGN},
    {"sup", HTML_NAMES_ENDS_FOREIGN},
    {"svg", HTML_NAMES_ENDS_PLAIN},
    {"table", HTML_NAMES_ENDS_FOREIGN},
    {"textarea", HTML_NAMES_RAW_TEXT | HTML_NAMES_ENDS_SELECT},
    {"title", HTML_NAMES_RAW_TEXT | HTML_NAMES_SVG_WITH_HTML},
    {"track", HTML_NAMES_VOID},
    {"tt", HTML_NAMES_ENDS_FOREIGN},
    {"u", HTML_NAMES_ENDS_FOREIGN},
    {"ul", HTML_NAMES_ENDS_FOREIGN},
    {"var", HTML_NAMES_ENDS_FOREIGN},
    {"wbr", HTML_NAMES_VOID},
    {"xmp", HTML_NAMES_RAW_TEXT},
};

static int compare_known(const void *text, const void *element)
{
    const struct known *known = element;
    return str_cmp(*(const struct str *)text, str_of(known->text));
}

static unsigned traits_of(struct str text)
{
    const struct known *known =
        bsearch(&text, KNOWN, ARRAY_LEN(KNOWN), sizeof(KNOWN[0]), compare_known);
    return known != NULL ? known->traits : 0;
}

static void destroy(struct html_names *names, struct html_name *name)
{
    names->size -= sizeof(*name) + name->node.key.len;
    hmap_remove(&names->map, &name->node);
    free(name);
}

void html_names_finish(struct html_names *names)
{
    for (struct hmap_node *n; (n = hmap_any(&names->map)) != NULL;)
        destroy(names, container_of(n, struct html_name, node));
    hmap_finish(&names->map);
}

/* Frees the names without a user. The map is rebuilt, so that it shrinks too. */
static void sweep(struct html_names *names)
{
    struct hmap kept = {0};
    for (struct hmap_node *n; (n = hmap_any(&names->map)) != NULL;) {
        struct html_name *name = container_of(n, struct html_name, node);
        const struct str text = n->key;
        if (name->users == 0) {
            destroy(names, name);
        } else {
            hmap_remove(&names->map, n);
            hmap_add(&kept, n, text);
        }
    }
    hmap_finish(&names->map);
    *names = (struct html_names){.map = kept, .size = names->size, .kept_size = names->size};
}

static struct html_name *find_or_add(struct html_names *names, struct str spelling)
{
    struct html_name *name = mem_alloc(sizeof(*name) + spelling.len);
    const struct str text = {name->text, spelling.len};
    for (size_t i = 0; i < spelling.len; i++)
        name->text[i] = str_lower(spelling.p[i]);
    struct hmap_node *found = hmap_get(&names->map, text);
    if (found != NULL) {
        free(name);
        return container_of(found, struct html_name, node);
    }
    if (names->size > 2 * names->kept_size + IDLE_SIZE)
        sweep(names);
    name->traits = traits_of(text);
    names->size += sizeof(*name) + text.len;
    hmap_add(&names->map, &name->node, text);
    return name;
}

static bool is_spelled(const struct html_name *name, struct str spelling)
{
    if (name == NULL || name->node.key.len != spelling.len)
        return false;
    for (size_t i = 0; i < spelling.len; i++) {
        if (name->text[i] != str_lower(spelling.p[i]))
            return false;
    }
    return true;
}

/* A collision only costs a lookup in the map, whose hash is keyed. */
static size_t cache_index(struct str spelling)
{
    const uint8_t *p = (const uint8_t *)spelling.p;
    const uint32_t key = (p[0] & 31U) | (p[spelling.len / 2] & 31U) << 5 |
                         (p[spelling.len - 1] & 31U) << 10 | (uint32_t)spelling.len << 15;
    return key * 0x9E3779B1U >> (32 - HTML_NAMES_CACHE_BITS);
}

struct html_name *html_names_get(struct html_names *names, struct str spelling)
{
    assert(spelling.len > 0);
    const size_t index = cache_index(spelling);
    if (is_spelled(names->cache[index], spelling))
        return names->cache[index];
    struct html_name *name = find_or_add(names, spelling);
    names->cache[index] = name;
    return name;
}
