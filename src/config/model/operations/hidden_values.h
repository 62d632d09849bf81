/* Hidden values: says which environment variables are secret, and finds their values in text. */
#ifndef CONFIG_MODEL_OPERATIONS_HIDDEN_VALUES_H
#define CONFIG_MODEL_OPERATIONS_HIDDEN_VALUES_H

#include <jansson.h>

#include "core/base/str.h"
#include "core/base/vec.h"

/* The member of an apply's body, and of a serialized configuration, that lists such values. */
#define HIDDEN_VALUES_KEY "hiddenValues"

/* variables is {name: value}, or NULL. Returns a new array with the values of the secret ones: all
 * but plainly named addresses, quantities and names. Not thread-safe. */
json_t *hidden_values_of(json_t *variables) __attribute__((warn_unused_result));

/* A sorted index. Zeroed, it is empty. */
struct hidden_values {
    VEC_OF(struct str);
};

/* list is an array of strings, or NULL. It must outlive the index. */
void hidden_values_init(struct hidden_values *h, const json_t *list);
void hidden_values_finish(struct hidden_values *h);

/* Returns the start of a value that text contains, or an empty string. */
struct str hidden_values_find(const struct hidden_values *h, struct str text);

/* Overwrites the values in a message with asterisks. */
void hidden_values_mask(const struct hidden_values *h, char *message);

#endif
