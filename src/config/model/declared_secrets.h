/* Declared secrets: the entries of a file that have no value, because that lives on the server. */
#ifndef CONFIG_MODEL_DECLARED_SECRETS_H
#define CONFIG_MODEL_DECLARED_SECRETS_H

#include "config/model/model.h"

/* Returns true for such an entry of "secrets". */
bool declared_secrets_is_entry(const json_t *entry);

/* Returns the secret of such an entry. It borrows the strings. */
struct model_ref declared_secrets_ref(const json_t *entry);

/* Returns a new {namespace: {name: true}} for a list of entries, or NULL if it declares none. */
json_t *declared_secrets_of(const json_t *entries) __attribute__((warn_unused_result));

/* declared is such an object, or NULL. */
bool declared_secrets_has(const json_t *declared, const struct model_ref *ref);

/* Returns a new string that says how to give the secret its value. */
char *declared_secrets_advice(const struct model_ref *ref) __attribute__((warn_unused_result));

#endif
