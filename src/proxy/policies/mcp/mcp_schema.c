/* Schema of the mcp policy: its fields and the rules between them. */
#include <stdio.h>

#include "config/model/fields/checks.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/routes/backends.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

enum { TOOL_NAME_MAX = 128, GROUPS_BYTES_MAX = 256 * 1024, INSTRUCTIONS_MAX = 16 * 1024 };
enum { SALT_MIN = 16 };

static enum err_code check_tool(struct str text, struct err *e)
{
    bool is_valid = text.len > 0 && text.len <= TOOL_NAME_MAX;
    for (size_t i = 0; is_valid && i < text.len; i++)
        is_valid = strchr("abcdefghijklmnopqrstuvwxyz0123456789_-.", str_lower(text.p[i])) != NULL;
    if (is_valid || str_eq(text, STR("*")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be 1 to 128 letters, digits, \"_\", \"-\" and \".\"");
}

static enum err_code check_salt(struct str text, struct err *e)
{
    if (text.len >= SALT_MIN)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be random text of at least %d characters", SALT_MIN);
}

static const struct policies_field fields[] = {
    {.path = "mcp",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .is_http_guard = true,
     .doc =
         "Model Context Protocol: serves routes as tools; with a service, guards that MCP server"},
    {.path = "mcp.tools",
     .type = POLICIES_STRINGS,
     .max = TOOL_NAME_MAX,
     .check = check_tool,
     .default_text = "none",
     .doc =
         "tools for every caller: names of routes, or of the service's tools, where * means all"},
    {.path = "mcp.groups",
     .type = POLICIES_JSON,
     .max = GROUPS_BYTES_MAX,
     .default_text = "none",
     .doc = "further tools by group of the caller, such as {\"admins\": [\"delete-order\"]}"},
    {.path = "mcp.instructions",
     .type = POLICIES_STRING,
     .max = INSTRUCTIONS_MAX,
     .default_text = "none",
     .doc = "without a service: text that tells the model how to use the tools"},
    {.path = "mcp.basicSchemas",
     .type = POLICIES_BOOL,
     .doc = "list the tools' schemas without references and rare keywords, as Gemini's OpenAPI "
            "subset requires"},
    {.path = "mcp.sessionSalt",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_salt,
     .default_text = "generated",
     .doc = "with a service: random text that encrypts session IDs, for gateways that share no "
            "store; a change ends all sessions"},
    {.path = "mcp.rejectUnknownTasks",
     .type = POLICIES_BOOL,
     .default_value = "true",
     .doc = "with a service and auth: reject a task ID whose owner the gateway does not know"},
};

static void check_groups(struct policies_rules *r, json_t *groups)
{
    if (groups != NULL && json_object_size(groups) == 0)
        policies_rules_reject(r, "mcp.groups", "must map groups to lists of tools");
    json_each_member (group, tools, groups) {
        char path[POLICIES_PATH_SIZE / 2];
        struct err e = {0};
        const size_t n = json_array_size(tools);
        enum err_code code = n > 0 && n <= POLICIES_LIST_MAX
                                 ? checks_name(str_of(group), &e)
                                 : err_set(&e, ERR_INVALID, "must be a list of 1 to 256 tools");
        for (size_t i = 0; code == ERR_OK && i < n; i++)
            code = check_tool(json_text_str(json_array_get(tools, i)), &e);
        (void)snprintf(path, sizeof(path), "mcp.groups.%.*s", POLICIES_NAME_MAX, group);
        if (code != ERR_OK)
            policies_rules_reject(r, path, e.msg);
    }
}

static void check_mcp(struct policies_rules *r, const json_t *mcp)
{
    if (!r->in->of_route)
        policies_rules_conflict(r, "mcp", "belongs on one route, not on a namespace");
    if (json_object_get(mcp, "tools") == NULL && json_object_get(mcp, "groups") == NULL)
        policies_rules_require(r, "mcp.tools", "is required unless groups is set");
    check_groups(r, json_object_get(mcp, "groups"));
}

/* Returns true if both lists have a common entry. "*.suffix" counts for the hosts that it covers. */
static bool overlap(const struct model_strings *a, const struct model_strings *b)
{
    for (size_t i = 0; i < a->n; i++) {
        for (size_t k = 0; k < b->n; k++) {
            const struct str x = str_of(a->v[i]);
            const struct str y = str_of(b->v[k]);
            if (str_eq_nocase(x, y) || (str_starts(x, STR("*")) && str_ends(y, str_skip(x, 1))) ||
                (str_starts(y, STR("*")) && str_ends(x, str_skip(y, 1))))
                return true;
        }
    }
    return false;
}

static bool has_default_ports(const struct model_route *route)
{
    return route->listeners.n == 0 || route->default_ports;
}

/* Returns why no request to the MCP route can call the tool, or NULL. */
static const char *obstacle_of(const struct model_route *mcp, const struct model_route *tool)
{
    if (mcp->match.hosts.n > 0 && tool->match.hosts.n > 0 &&
        !overlap(&mcp->match.hosts, &tool->match.hosts))
        return "host";
    if (!(has_default_ports(mcp) && has_default_ports(tool)) &&
        !overlap(&mcp->listeners, &tool->listeners))
        return "listener";
    return NULL;
}

/* Reports the tools of a list that the module could not call. */
static void check_routes(const struct policies_route_check *c, const char *path,
                         const json_t *tools)
{
    json_each (tool, tools) {
        const char *name = json_string_value(tool);
        const struct model_route *route = c->find_route(c->user, name);
        const char *problem = NULL;
        struct err e;
        bool has_plain_path = false;
        for (size_t k = 0; route != NULL && k < route->paths.n; k++)
            has_plain_path = has_plain_path || route->paths.v[k][0] != '~';
        if (route == NULL) {
            problem = "is not a route of this namespace; for a tool of an MCP server, write its "
                      "upstream or service beside mcp";
        } else if (json_is_object(json_object_get(route->policies, "mcp"))) {
            problem = "is an MCP route itself";
        } else if (!has_plain_path) {
            problem = "has only regular expressions as paths";
        }
        if (problem != NULL) {
            (void)err_set(&e, ERR_INVALID, "%s %s", name, problem);
            c->report(c->user, path, e.msg);
        } else if (obstacle_of(c->route, route) != NULL) {
            (void)err_set(&e, ERR_INVALID, "%s shares no %s with this route, so it is not listed",
                          name, obstacle_of(c->route, route));
            c->warn(c->user, path, e.msg);
        }
    }
}

static void check_route(const struct policies_route_check *c, const json_t *mcp)
{
    const struct model_route *route = c->route;
    if (route->service[0] != '\0' || backends_count(route) > 0) {
        if (json_object_get(mcp, "instructions") != NULL)
            c->report(c->user, "mcp.instructions", "has no effect with a service");
        return;
    }
    if (json_object_get(mcp, "sessionSalt") != NULL)
        c->report(c->user, "mcp.sessionSalt", "has no effect without a service");
    if (json_get_bool(mcp, "rejectUnknownTasks"))
        c->report(c->user, "mcp.rejectUnknownTasks", "has no effect without a service");
    check_routes(c, "mcp.tools", json_object_get(mcp, "tools"));
    json_each_member (group, tools, json_object_get(mcp, "groups"))
        check_routes(c, "mcp.groups", tools);
}

const struct policy_schema mcp_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_mcp,
    .check_route = check_route,
};
