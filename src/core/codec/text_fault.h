/* Text faults: where and why a parser rejects its input, for callers that word the error themselves. */
#ifndef CORE_CODEC_TEXT_FAULT_H
#define CORE_CODEC_TEXT_FAULT_H

#include <stddef.h>

#include "core/base/err.h"

/* The mistakes to which a reader can add an example of its format. */
enum text_fault_kind {
    TEXT_FAULT_OTHER,
    TEXT_FAULT_BELOW_VALUE, /* YAML: a key has both a value and keys below it */
    TEXT_FAULT_STAR,        /* YAML: unquoted text begins with a star */
};

struct text_fault {
    size_t line;   /* 0: unknown */
    size_t column; /* likewise */
    enum text_fault_kind kind;
    struct err why; /* without the position */
};

/* Fills f, with ERR_INVALID and TEXT_FAULT_OTHER. */
void text_fault_set(struct text_fault *f, size_t line, size_t column, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Sets e, which may be NULL, to "line 3 column 7: ...". Returns the code. */
enum err_code text_fault_describe(const struct text_fault *f, struct err *e);

#endif
