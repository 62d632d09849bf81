/* Source loader: turns files into modules. A module is named by its path below a root folder
 * ("lib/jwt.ts"), and its relative imports are compiled with it. Each file is read and compiled
 * once. A file that needs npm packages is bundled (programs/runtime/source_bundle.h). */
#ifndef PROGRAMS_RUNTIME_SOURCES_H
#define PROGRAMS_RUNTIME_SOURCES_H

#include "config/model/model.h"
#include "core/base/vec.h"

struct arguments;
struct compiler_client;
struct sources;

struct source {
    char *path;          /* absolute, normalized */
    char *name;          /* relative to the root: the module's name */
    char *text;          /* the source */
    size_t length;       /* of text */
    const char *api;     /* target module API: a name from MODEL_MODULE_APIS */
    bool is_separate;    /* never joins the bundle of another file */
    bool has_background; /* the field "background" of its module */
    json_t *compiled;    /* as in script/compiler/compiler.h; NULL until sources_load() */
};

struct source_list {
    VEC_OF(const struct source *);
};

/* Creates a loader. root and all later paths are absolute or relative to the working directory.
 * source_max limits the bytes of a file, compiled_max those of its compiled form as JSON. Borrows
 * compiler. */
struct sources *sources_create(struct compiler_client *compiler, const char *root,
                               size_t source_max, size_t compiled_max);
void sources_destroy(struct sources *s);

/* Restricts imports to files below the root, and turns bundling off: no program is started. */
void sources_confine(struct sources *s);

/* Sets the module API (a module's moduleApi field) for files that are read from now on. The default
 * is "auto". api must come from sources_api(). */
void sources_set_api(struct sources *s, const char *api);

/* Sets the field "background" for all files, also those that are read later. */
void sources_set_background(struct sources *s, bool has_background);

/* Returns the canonical name of a module API, ignoring case, or NULL if it is unknown. */
const char *sources_api(const char *word);

/* "auto|dgate1|dgate2": the values of --module-api. */
#define SOURCES_API_WORD(name, text) "|" text
#define SOURCES_APIS                 (&("" MODEL_MODULE_APIS(SOURCES_API_WORD))[1])

/* Parses the value of --module-api, ignoring case. Prints an error and returns NULL if it is
 * unknown. */
const char *sources_parse_api(const struct arguments *a);

/* Reads a file, which the loader owns, and keeps it a separate module. Returns NULL and adds a
 * problem on failure. */
const struct source *sources_read(struct sources *s, const char *path,
                                  struct model_problems *problems);

/* Resolves an import in from: a relative path with or without .ts or .js, or a name below the root
 * or in the folder of from. If from is NULL, paths are relative to the root, and name may be
 * "dgate:NAME". Returns NULL for a missing file or a module of the runtime library. */
const struct source *sources_find(struct sources *s, const struct source *from, const char *name,
                                  struct model_problems *problems);

/* Returns one of the files that were read so far, or NULL after the last. */
const struct source *sources_at(const struct sources *s, size_t index);

/* Compiles a file and its imports recursively, and appends those that list lacks. On failure,
 * returns false and adds all problems of a file ("file.ts:3:7"). */
bool sources_load(struct sources *s, const struct source *file, struct source_list *list,
                  struct model_problems *problems);

/* Returns the path relative to the working directory, for display. s owns it. */
const char *sources_display_path(const struct sources *s, const struct source *file);

/* Creates a module resource in server_mode_namespace(), for a catalog to own. */
struct model_resource *sources_module(const struct source *file);

#endif
