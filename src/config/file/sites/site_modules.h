/* Site modules: makes modules of the files in "module" and "guard". Each function gives its setting
 * the form of a route's list: names, or {name, options}. */
#ifndef CONFIG_FILE_SITES_SITE_MODULES_H
#define CONFIG_FILE_SITES_SITE_MODULES_H

#include "config/file/sites/site_direct.h"

/* name is that of the block's only module, unless the file gives one. The block may have none. */
void site_modules_read(const struct site_direct_reader *d, struct site_block *b, const char *name);

/* The paths of a site share the module of one file. */
void site_modules_read_guard(const struct site_direct_reader *d, struct site_block *b,
                             struct site_block_setting *guard);

/* File tags are those of config/model/modules/module_file.h, in an object by module. This returns a
 * new one for the modules that the sites have made. */
json_t *site_modules_tags(const struct site_output *out) __attribute__((warn_unused_result));

/* Returns the tag of an entry of a file's modules, or NULL. */
const char *site_modules_tag_of(const json_t *tags, const json_t *module);

/* Lets a canary share its instance as its stable module does. */
void site_modules_tag_canary(json_t *tags, const json_t *canary, struct str stable);

/* Gives each module of the list its tag. */
void site_modules_add_tags(const json_t *tags, json_t *modules);

/* Returns false if a parsed file has no module, and its sites would expand into none. */
bool site_modules_may_be_in(json_t *value);

#endif
