/* Path patterns of routes, compiled: "/users/{id}", "/v{n:[0-9]+}/x", a trailing "*" or "**", and
 * "~REGEX" for the whole path.
 * docs/guides/traffic/routing.md has the syntax. */
#ifndef CONFIG_ROUTING_PATH_PATTERN_H
#define CONFIG_ROUTING_PATH_PATTERN_H

#include "core/base/err.h"
#include "core/base/str.h"

struct path_pattern;
struct regexp;

enum { PATH_PATTERN_TEXT_MAX = 1024, PATH_PATTERN_CAPTURES_MAX = 32 };

/* The text of the pattern that matches every path. */
#define PATH_PATTERN_ALL "/**"

bool path_pattern_text_is_all(struct str text);

/* Returns true if text ends with the wildcard for a path and all below it. PATH_PATTERN_ALL does. */
bool path_pattern_text_is_subtree(struct str text);

/* Compiles a pattern. The result is reference-counted. Errors include the byte offset. */
enum err_code path_pattern_create(struct str text, struct path_pattern **ret, struct err *e)
    __attribute__((warn_unused_result));
struct path_pattern *path_pattern_ref(struct path_pattern *p);
void path_pattern_unref(struct path_pattern *p);

/* Returns the canonical form, borrowed from p. It has no parameter names ("/a/{x}" and "/a/{y}"
 * both become "/a/{}"), so it is equal for patterns that match the same paths with the same
 * precedence. */
struct str path_pattern_canonical(const struct path_pattern *p);

/* Returns the source text, borrowed from p. */
struct str path_pattern_text(const struct path_pattern *p);

/* Returns true for "~REGEX". Its parts are its literal prefix, if any, one REGEX for the whole
 * path, and a GROUP for each number and name of a capture group. */
bool path_pattern_is_regex(const struct path_pattern *p);

/* Returns true if p ends with a wildcard. */
bool path_pattern_is_prefix(const struct path_pattern *p);

/* Applies stripPath to a matched path and returns the rest, which begins with "/" or is empty (the
 * service URL's path is then used as is). wildcard is the captured value of "*".
 *
 * A pattern that ends with a wildcard strips the part before the wildcard; any other strips the
 * whole path. Only whole segments are stripped: "/x/a*" leaves "/abc" of "/x/abc", and "/c" of
 * "/x/a/c". */
struct str path_pattern_strip(const struct path_pattern *p, struct str path, struct str wildcard);

/* The same for a pattern that ends with a wildcard. */
struct str path_pattern_strip_to_wildcard(struct str path, struct str wildcard);

/* The kinds of parts in a pattern; the router builds its tree from them. Two captures (REGEX, PARAM
 * or REST) are never adjacent. */
enum path_pattern_kind {
    PATH_PATTERN_LITERAL, /* text in normalized form */
    /* a non-empty match of a regular expression, without "/"; text is its source */
    PATH_PATTERN_REGEX,
    PATH_PATTERN_PARAM,   /* one or more bytes other than "/" */
    PATH_PATTERN_REST,    /* the rest of the path, possibly empty; always last */
    PATH_PATTERN_SUBTREE, /* nothing, or "/" and the rest of the path; always last */
    PATH_PATTERN_GROUP,   /* a capture group of "~REGEX"; it matches nothing itself */
};

struct path_pattern_part {
    enum path_pattern_kind kind;
    uint32_t group; /* GROUP: its number */
    struct str text;
    struct str name; /* captures: "" for an anonymous parameter, "*" for REST and SUBTREE */
    struct regexp *regexp;
};

/* Returns the parts in order, borrowed from p. */
const struct path_pattern_part *path_pattern_parts(const struct path_pattern *p, size_t *count);

#endif
