/* Hidden input: a write that has placeholders in place of hidden fields (hidden_fields.h) keeps the
 * stored values, as long as they go to the same destination. */
#ifndef CONFIG_MODEL_OPERATIONS_HIDDEN_INPUT_H
#define CONFIG_MODEL_OPERATIONS_HIDDEN_INPUT_H

#include "config/model/model.h"

bool hidden_input_has_placeholder(enum model_kind kind, const json_t *input);

struct hidden_input {
    const struct model_resource *stored; /* NULL: there is none */
    enum model_source source;
    const char *default_ns;
    const char *base;
};

/* Like model_decode(), with the stored values in place of the placeholders. */
struct model_resource *hidden_input_decode(enum model_kind kind, const json_t *input,
                                           const struct hidden_input *in,
                                           struct model_problems *problems)
    __attribute__((warn_unused_result));

/* Marks the new strings of r that replace a marked string of stored. This is for writers that do
 * not say which of their values are secret. */
void hidden_input_mark_replacements(struct model_resource *r, const struct model_resource *stored);

/* Both are in stored form. Returns true if only the second sends requests to some destination. */
bool hidden_input_has_new_destination(enum model_kind kind, const json_t *before,
                                      const json_t *after);

#endif
