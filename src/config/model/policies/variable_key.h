/* Variable keys: the values of limitBy and hashOn. Each is one variable in braces, or a short name
 * of that setting, such as "header:NAME". Results borrow from text. */
#ifndef CONFIG_MODEL_POLICIES_VARIABLE_KEY_H
#define CONFIG_MODEL_POLICIES_VARIABLE_KEY_H

#include "config/model/policies/policies_variables.h"
#include "core/base/err.h"

/* Every name of the client address gives VARIABLE_CLIENT, and so does an empty text. The limit key
 * "route" gives VARIABLE_NONE. */
struct variable variable_key_of_limit(struct str text);
struct variable variable_key_of_hash(struct str text);

enum err_code variable_key_check_limit(struct str text, struct err *e);
enum err_code variable_key_check_hash(struct str text, struct err *e);

#endif
