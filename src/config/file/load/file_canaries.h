/* File canaries: a module whose canaryOf is a path becomes one canary for each module that the
 * configuration makes of that file. */
#ifndef CONFIG_FILE_LOAD_FILE_CANARIES_H
#define CONFIG_FILE_LOAD_FILE_CANARIES_H

#include <jansson.h>

/* tree has its sites expanded. dir is its absolute directory. origins may be NULL. */
void file_canaries_expand(json_t *tree, const char *dir, json_t *origins);

/* Adds the tags of the canaries to those of struct sites, which may be NULL. */
void file_canaries_tag(json_t *tree, json_t *file_tags);

#endif
