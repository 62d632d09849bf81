/* Site output: collects the resources and server settings of an expansion, with their origins. */
#ifndef CONFIG_FILE_SITES_SITE_OUTPUT_H
#define CONFIG_FILE_SITES_SITE_OUTPUT_H

#include "config/file/sites/site_block.h"

struct site_output {
    json_t *file;    /* the parsed file; never changed */
    const char *dir; /* its absolute directory */
    struct report *r;
    json_t *document; /* as in struct sites */
    json_t *origins;
    json_t *notes;
    json_t *late_tags;
    json_t *named;       /* the set of the keys of modules, for those that the user named */
    json_t *modules;     /* "NAMESPACE/NAME" -> its index in the document */
    json_t *elements;    /* key of "proxy" -> the set of the elements that document has for it */
    json_t *catch_alls;  /* namespace -> the host of a site in it that has a route for all paths */
    json_t *credentials; /* a site and the documents of an auth -> their first collection */
    json_t *plain_hosts; /* namespace -> the set of its HTTPS hosts that are not redirected */
};

/* A resource of the output. */
struct site_output_entry {
    struct site_output *out;
    json_t *fields; /* borrowed from the output */
    char path[48];  /* "routes[3]", counting the file's own entries too */
};

/* Appends a resource to a list such as "routes". ns is the site's setting, or NULL. */
struct site_output_entry site_output_add(struct site_output *out, const char *list,
                                         const char *name, const struct site_block_setting *ns,
                                         const char *place);

/* Returns the resource at an index of such a list. */
struct site_output_entry site_output_at(struct site_output *out, const char *list, size_t index);

/* Records the origin of a field, or of a part of it: "urls[0]". */
void site_output_origin(const struct site_output_entry *e, const char *place, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Sets a generated field. Takes ownership of value. */
void site_output_set(const struct site_output_entry *e, const char *field, json_t *value,
                     const char *place);

/* Sets a field as the file has it. */
void site_output_copy(const struct site_output_entry *e, const struct site_block_setting *s);

/* Returns the member of object that spells name, or NULL. Sets *key unless key is NULL. */
json_t *site_output_member(json_t *object, const char *name, const char **key);

/* Adds a tag to a resource, unless it has it. */
void site_output_tag(json_t *fields, const char *tag);

/* Replaces a member with a shallow copy, which it returns. Returns NULL unless it is a map. */
json_t *site_output_unshare(json_t *object, const char *name);

/* Returns the file's value of a key of "proxy", or NULL if it is absent or null. */
json_t *site_output_proxy_key(const struct site_output *out, const char *name);

/* Sets a key of "proxy", or adds an element to it, unless the file has that key. Both take
 * ownership of value. */
void site_output_need(struct site_output *out, const char *name, json_t *value);
void site_output_need_element(struct site_output *out, const char *name, json_t *value,
                              const char *place);

#endif
