/* The short form: expands the key "sites" of a file into resources and the server settings that they
 * need (docs/reference/sites.md). The server and the CLI share it. It reads only usersFile, and
 * leaves the validation of fields to the resources' own checks. */
#ifndef CONFIG_FILE_SITES_SITES_H
#define CONFIG_FILE_SITES_SITES_H

#include "config/file/report.h"

/* The member of config.origins that has the late_tags. */
#define SITES_LATE_TAGS "lateTags"
#define SITES_FILE_TAGS "fileTags" /* likewise */

struct sites {
    /* {"proxy": {...}, "domains": [...], ...}, with only the keys of "proxy" that the file lacks */
    json_t *document;
    json_t *given;     /* the file's keys as written, which its loader adds; or NULL */
    json_t *origins;   /* config/file/origins.h; each place is a path in the file */
    json_t *lines;     /* those of all routes of the file, which its loader adds; or NULL */
    json_t *addresses; /* [{"host" or "" for any, "tls", "port" or 0 for that of "proxy"}, ...] */
    json_t *notes;     /* config/file/sites/site_notes.h */
    /* By the index of a top-level route: the tag of its site if the document lacks it, or null. The
     * stored hashes of the server's file leave out the tag of a site with one host and no direct
     * setting, so the server adds it only when it writes (control/file_sync/init_sites.h). */
    json_t *late_tags;
    json_t *file_tags;  /* the late tags of modules (config/file/sites/site_modules.h) */
    size_t route_count; /* at the top level after the merge, which its loader sets */
};

struct buf;

/* Appends text to out, with its environment variables substituted. */
typedef enum err_code (*sites_substitute_fn)(struct report *r, struct str text, struct buf *out,
                                             struct err *e);

/* Expands the sites of a parsed file, which stays unchanged. dir is its absolute directory. Problems
 * go to r, and then the document is empty. All members are NULL if the file has no "sites".
 * substitute is for the keys of sites, and may be NULL. */
struct sites sites_expand(json_t *file, const char *dir, sites_substitute_fn substitute,
                          struct report *r) __attribute__((warn_unused_result));
void sites_finish(struct sites *s);

/* Adds the late tags to the document. file is as for sites_expand(). */
void sites_add_late_tags(json_t *file, const struct sites *s);

/* Replaces the sites of the file by their expansion. The resources follow the file's own. */
void sites_merge(json_t *file, const struct sites *s);

#endif
