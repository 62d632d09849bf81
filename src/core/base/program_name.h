/* Program name: "dgate" is dgate-cli under another name, and also starts dgate-runtime under that
 * name. Help texts and hints always say "dgate", which every package has. */
#ifndef CORE_BASE_PROGRAM_NAME_H
#define CORE_BASE_PROGRAM_NAME_H

#include <stdbool.h>

#define PROGRAM_NAME_FRONT "dgate"

/* Call once. argv0 may be NULL. */
void program_name_init(const char *argv0);

/* Returns true if the program runs as "dgate". */
bool program_name_is_front(void);

/* Returns "dgate" or "dgate-cli": the name under which the user started the CLI. */
const char *program_name_get(void);

#endif
