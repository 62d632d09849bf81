/* Site checks: warnings about guards that a file with sites seems to have, and does not. */
#ifndef CONFIG_SITE_CHECKS_H
#define CONFIG_SITE_CHECKS_H

#include "config/site_block.h"
#include "config/site_output.h"

/* Warns about the rules of the site's policies that those of a path replace and lack. */
void site_checks_path(const struct site_block *site, const struct site_block *path,
                      struct report *r);

/* Records a site that has a route for all paths. ns is its setting, or NULL. */
void site_checks_note_catch_all(struct site_output *out, const char *host,
                                const struct site_block_setting *ns);

/* Warns about the file's own guarded routes without hosts, whose requests such a site takes. */
void site_checks_shadowed(const struct site_output *out);

/* Warns about the file's own routes for a host that proxy.redirect_https has to leave out. */
void site_checks_plain_routes(const struct site_output *out, const char *host);

#endif
