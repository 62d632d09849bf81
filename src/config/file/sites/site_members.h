/* Site members: tells the stored routes of a site from others on its host, so that apply and
 * reloads can replace the site (docs/internals/design/configuration.md). A tag shows it. A stored
 * route without the tag is recognized by its generated name. */
#ifndef CONFIG_FILE_SITES_SITE_MEMBERS_H
#define CONFIG_FILE_SITES_SITE_MEMBERS_H

#include "config/file/sites/site_output.h"
#include "config/model/modules/module_file.h"

#define SITE_MEMBERS_TAG MODULE_FILE_SITE_TAG /* starts the tag */

/* Returns true if a route is under a direct guard. */
bool site_members_is_guarded(const json_t *route);

/* Returns true if a route ends a guard on purpose. */
bool site_members_is_exception(const json_t *route);

/* Returns the site name from which the route's name and pattern follow, or "". */
struct str site_members_site_of(const json_t *route);

/* Returns the tag that all routes of its site have, or NULL. */
const char *site_members_tag_of(const json_t *route);

/* Returns a new list of the keys by which a route's site is recognized. Routes that no site made
 * have an address too. tag is that of the site, or NULL. */
json_t *site_members_keys(const json_t *route, const char *ns, const char *tag,
                          bool with_addresses);

/* Tags the routes from first on. address is the site's default name. With is_late, the tag only goes
 * to the late_tags of struct sites. */
void site_members_tag(struct site_output *out, size_t first, const char *name, const char *address,
                      bool is_late);

#endif
