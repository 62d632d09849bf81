/* Site blocks: the settings that a file gives for a site, or for one of its paths. */
#ifndef CONFIG_FILE_SITES_SITE_BLOCK_H
#define CONFIG_FILE_SITES_SITE_BLOCK_H

#include "config/file/report.h"

/* The resource or setting that a key belongs to. */
enum site_block_owner {
    SITE_BLOCK_UNKNOWN,
    SITE_BLOCK_OWN, /* a key that the expansion reads itself, such as upstream */
    SITE_BLOCK_ROUTE,
    SITE_BLOCK_SERVICE,
    SITE_BLOCK_DOMAIN,
    SITE_BLOCK_POLICY, /* directly, or within "policies" */
};

struct site_block_setting {
    enum site_block_owner owner;
    struct str name; /* the field's name, or that of its group; static */
    const char *key; /* as in the file; borrowed */
    json_t *value;   /* borrowed; never JSON null */
    char *place;     /* its path in the file */
    bool is_short;   /* it is the block's whole value */
    bool is_listed;  /* it stands within "policies" */
    bool ends;       /* it adds to nothing above it: the file has false, or [false, value] */
};

struct site_block {
    VEC_OF(struct site_block_setting);
    char *place;
    json_t *owned; /* a list of the values that replace those of the file; or NULL */
};

/* Looks up a key in any spelling. A field of both routes and services belongs to the route. *name
 * may be NULL. */
enum site_block_owner site_block_owner_of(struct str key, bool is_site, struct str *name);

/* Returns true if a key of a site is a path pattern. */
bool site_block_is_path(const char *key);

/* Returns true for a field whose value is a list. A site may write one element in its place. */
bool site_block_takes_list(struct str key);

bool site_block_is_module_file(struct str text);

/* Reads a map of settings, or the short form of upstream, folder or module. Skips the paths of a
 * site. Problems go to r. value must outlive *b. */
void site_block_read(struct site_block *b, json_t *value, const char *place, bool is_site,
                     struct report *r);
void site_block_finish(struct site_block *b);

/* Returns the setting of that name, or NULL. */
const struct site_block_setting *site_block_find(const struct site_block *b, const char *name);

/* Returns the first setting of that owner, or NULL. */
const struct site_block_setting *site_block_first(const struct site_block *b,
                                                  enum site_block_owner owner);

/* Gives a setting of b another value, and takes ownership of that. */
void site_block_replace(struct site_block *b, struct site_block_setting *s, json_t *value);

/* Returns the value of a setting, or NULL. */
json_t *site_block_value(const struct site_block *b, const char *name);

bool site_block_has_upstream(const struct site_block *b);
bool site_block_names_service(const struct site_block *b);

/* Returns true for either of those, a folder, or mcp.tools. */
bool site_block_has_destination(const struct site_block *b);

bool site_block_has_module(const struct site_block *b);

/* Returns true for a destination or a module file. */
bool site_block_has_target(const struct site_block *b);

/* Returns true if that policy of the block responds in place of a target. NULL means any. */
bool site_block_responds_by(const struct site_block *b, const char *name);

/* Returns true for a destination, a response, or a module in the short form. */
bool site_block_replaces_target(const struct site_block *b);

bool site_block_has_tag(const struct site_block *b, const char *tag);

/* Adds a generated setting, and takes ownership of its value. name is static. */
void site_block_add(struct site_block *b, const char *name, json_t *value);

#endif
