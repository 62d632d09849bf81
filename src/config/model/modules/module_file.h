/* Module files: the tag that tells which file of a site a module is, and who shares its instance
 * (docs/internals/design/module-isolation.md). */
#ifndef CONFIG_MODEL_MODULES_MODULE_FILE_H
#define CONFIG_MODEL_MODULES_MODULE_FILE_H

#include "config/model/model.h"

/* Starts the tag of a site's routes (config/file/sites/site_members.h). */
#define MODULE_FILE_SITE_TAG "from-site:"

enum module_file_use {
    MODULE_FILE_NONE,  /* no site lists the module */
    MODULE_FILE_SITE,  /* a site's uses of the file share an instance */
    MODULE_FILE_NAMED, /* the user named it, so only a site's uses of that name do */
    MODULE_FILE_ROUTE, /* it has no name of the user's, and says "scope: route" */
};

/* Both strings are borrowed from the tag, and end where it does. */
struct module_file {
    enum module_file_use use;
    struct str tag;
    struct str path;
};

/* Returns a new tag, which has the end of a long path; or NULL if no tag can hold the path. */
json_t *module_file_tag(enum module_file_use use, struct str path)
    __attribute__((warn_unused_result));

struct module_file module_file_parse(struct str tag);
struct module_file module_file_of(const struct model_module *m);

/* Returns true if people see the path in place of the module's name. */
bool module_file_is_label(struct module_file f);

/* Returns what people see: the path, or else the name. It is borrowed from m. */
const char *module_file_label(const struct model_module *m);

#endif
