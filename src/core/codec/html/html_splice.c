#include "core/codec/html/html_splice.h"

#include <stdlib.h>

#include "core/base/mem.h"

static struct html_splice_copy copy_at(struct str copies, size_t index)
{
    struct html_splice_copy c;
    memcpy(&c, copies.p + index * sizeof(c), sizeof(c));
    return c;
}

char *html_splice(struct str input, struct str copies, struct str inserted, size_t *ret_len)
{
    const size_t count = copies.len / sizeof(struct html_splice_copy);
    struct html_splice_copy last = {0};
    *ret_len = inserted.len;
    for (size_t i = 0; i < count; i++) {
        const struct html_splice_copy c = copy_at(copies, i);
        if (c.inserted < last.inserted || c.inserted > inserted.len || c.start < last.end ||
            c.end < c.start || c.end > input.len)
            return NULL;
        *ret_len += c.end - c.start;
        last = c;
    }
    char *output = mem_resize(NULL, *ret_len + 1, 1);
    char *at = output;
    size_t written = 0;
    for (size_t i = 0; i < count; i++) {
        const struct html_splice_copy c = copy_at(copies, i);
        (void)str_copy_to(&at, str_slice(inserted, written, c.inserted));
        (void)str_copy_to(&at, str_slice(input, c.start, c.end));
        written = c.inserted;
    }
    (void)str_copy_to(&at, str_skip(inserted, written));
    return output;
}
