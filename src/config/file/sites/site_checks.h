/* Site checks: warnings about guards that a file with sites seems to have, and does not. */
#ifndef CONFIG_FILE_SITES_SITE_CHECKS_H
#define CONFIG_FILE_SITES_SITE_CHECKS_H

#include "config/file/sites/site_output.h"

/* Returns one policy in stored form, as a new object of policies. NULL if it is absent or invalid. */
json_t *site_checks_read_policy(const char *name, json_t *section)
    __attribute__((warn_unused_result));

/* Returns the stored form of a route's policies as a new object; NULL if they are empty or invalid. */
json_t *site_checks_read_policies(json_t *policies) __attribute__((warn_unused_result));

/* Records a site that has a route for all paths. ns is its setting, or NULL. */
void site_checks_note_catch_all(struct site_output *out, const char *host,
                                const struct site_block_setting *ns);

/* Records an HTTPS host that proxy.redirect_https does not cover: because one of its sites serves
 * plain HTTP, or else because the file is applied. ns may be NULL. */
void site_checks_note_plain_host(struct site_output *out, const char *host, const json_t *ns,
                                 bool is_by_site);

/* Warns about the file's own routes: guarded ones whose requests a recorded site takes, and those
 * that serve a recorded host over plain HTTP. */
void site_checks_routes(const struct site_output *out);

#endif
