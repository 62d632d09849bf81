/* Line diff: the lines that differ between two texts, with their context, as JSON. */
#ifndef CORE_CODEC_TEXT_LINE_DIFF_H
#define CORE_CODEC_TEXT_LINE_DIFF_H

#include <jansson.h>

#include "core/base/str.h"

enum line_diff_style {
    LINE_DIFF_UNIFIED, /* hunks with three lines of context, each after "@@ -1,4 +1,5 @@" */
    LINE_DIFF_OUTLINE, /* for indented text: the context is the lines that enclose a change */
};

/* Returns a new array of lines that begin with "-", "+", " " or "@@"; empty if the texts are equal.
 * Long lines are cut. After max_lines, a last line that begins with "…" counts the rest.
 *
 * The time is linear in the texts: where they differ too much, the result is not the shortest. */
json_t *line_diff_create(struct str before, struct str after, enum line_diff_style style,
                         size_t max_lines) __attribute__((warn_unused_result));

#endif
