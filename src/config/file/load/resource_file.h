/* Resource files for "dgate apply" and "dev": the lists at the top level and in
 * proxy.init_resources. The server's settings are skipped. */
#ifndef CONFIG_FILE_LOAD_RESOURCE_FILE_H
#define CONFIG_FILE_LOAD_RESOURCE_FILE_H

#include <jansson.h>

#include "config/file/config.h"

enum { RESOURCE_FILE_MAX = 256 * 1024 * 1024 }; /* bytes, as for an export */

struct resource_file {
    /* {"namespaces": [...], ...} as in struct config, with files inlined and variables expanded.
     * Entries may omit the namespace; secrets and documents may omit their data. */
    json_t *lists;
    json_t *set;       /* the name of the set that owns the resources, or NULL */
    bool exact;        /* the file asks for an exact apply */
    bool is_data;      /* it was skipped, so the other members are empty */
    json_t *sources;   /* per module, in order: the path of its source file, or null */
    json_t *folders;   /* per module, in order: {folder} of this file, and {esbuild} of a Worker */
    json_t *variables; /* {name: value} of the environment variables that were substituted */
    json_t *sites;     /* the addresses of struct sites, or NULL */
    json_t *expansion; /* the document of struct sites; NULL: the file has no sites */
    json_t *origins; /* of the entries of lists, and the fields of sites (config/file/origins.h) */

    json_t *module_env;  /* proxy.module_env as written, or NULL */
    json_t *inputs;      /* the paths of the other files and folders that it depends on */
    json_t *translation; /* as in struct report */
};

/* Loads path; "-" is standard input. On failure, problems has every problem with its location and e
 * has the first; *ret still has the sources if the file could be parsed. The caller must finish
 * *ret in any case. */
enum err_code resource_file_load(const char *path, struct resource_file *ret,
                                 struct config_warnings *warnings, struct model_problems *problems,
                                 struct err *e) __attribute__((warn_unused_result));

/* The same, but it skips a JSON object without any key of ours, such as the data that a module
 * imports. */
enum err_code resource_file_load_unless_data(const char *path, struct resource_file *ret,
                                             struct config_warnings *warnings,
                                             struct model_problems *problems, struct err *e)
    __attribute__((warn_unused_result));

/* Like resource_file_load(), without the late tags of modules. Their entries are then those that
 * the server reads. It serves bundling only: there is no expansion, and a file without modules has
 * no lists. Without is_watched, such a file may lack sites and inputs too. Returns false if it
 * found a problem. */
bool resource_file_load_untagged(const char *path, bool is_watched, struct resource_file *ret)
    __attribute__((warn_unused_result));
void resource_file_finish(struct resource_file *f);

/* file_tree_escape() for the lists of such a file. */
json_t *resource_file_escape(json_t *lists) __attribute__((warn_unused_result));

#endif
