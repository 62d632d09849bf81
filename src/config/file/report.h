/* Configuration report: collects problems and warnings, each with its file, line and key. */
#ifndef CONFIG_FILE_REPORT_H
#define CONFIG_FILE_REPORT_H

#include "config/file/config.h"
#include "core/codec/json/value_lines.h"

/* The parts of a problem's strings. */
struct report_parts {
    bool is_located; /* its location starts with the report's file */
    int line;        /* 0: unknown */
    size_t key_at;   /* in its location, after "FILE:LINE: "; 0: it has no key */
    size_t own_len;  /* of its text, before what origins_heir() has added */
};

struct report {
    const char *file;                /* name for messages; borrowed */
    const struct value_lines *lines; /* NULL until the file is parsed */
    const json_t *origins;           /* of expanded sites (config/file/origins.h); or NULL */
    int line;                        /* used while lines is NULL; 0: no line */
    bool is_applied; /* only the resources of the file take effect, not its settings */
    struct model_problems problems;
    struct report_parts parts[MODEL_PROBLEMS_MAX + 1]; /* by the index of the problem */
    struct config_warnings warnings;
    json_t *variables; /* gets the environment variables that the file uses; borrowed; or NULL */
    json_t *server_variables; /* the same for admin, cluster and storage, which that one omits */
    json_t *users_files; /* the paths of the htpasswd files that its sites name; owned; or NULL */
    json_t *translation; /* see config/file/load/wrangler_projects.h; owned; or NULL */
};

/* Returns "FILE:LINE: KEY", without a line of 0 or an empty key. The caller frees it. */
char *report_join(const char *file, int line, const char *key);

/* Returns a problem as data: {code, message}, and file, line and key if they are known. file may be
 * NULL; then it has no place. */
json_t *report_json(enum model_problem_code code, const char *file, int line, const char *key,
                    const char *text) __attribute__((warn_unused_result));

/* Appends the report's problems to a list, in that form. */
void report_list(const struct report *r, json_t *problems);

/* Returns a key's location, such as "config.dgate.yaml:12: proxy.prot". A key without a line gets
 * that of its nearest ancestor. The caller frees the result. */
char *report_location(const struct report *r, const char *path);

void report_problem(struct report *r, const char *path, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Like report_problem(), for a wrong or missing value. In a site, it gets an example. */
void report_value(struct report *r, const char *path, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void report_warning(struct report *r, const char *path, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The code of a key that the file's own syntax lacks. A resource has MODEL_PROBLEM_UNKNOWN_FIELD. */
#define REPORT_UNKNOWN_KEY MODEL_PROBLEM_UNKNOWN_PARAMETER

/* Reports such a key. similar is the key to suggest, or NULL. rest ends the message. */
void report_unknown_key(struct report *r, const char *path, const char *similar, const char *rest);

/* Adds the problems of a decoded resource, whose paths start with the resource's path. */
void report_resource(struct report *r, const struct model_problems *problems);

/* Overwrites the values of the secret variables in all problems and warnings. */
void report_hide_variables(struct report *r);

/* Returns ERR_INVALID with the first problem and the number of others, or ERR_OK if there are
 * none. */
enum err_code report_summary(const struct report *r, struct err *e);

void report_finish(struct report *r);

/* Returns the line that report_location() names, or 0. */
int report_line(const struct report *r, const char *path);

#endif
