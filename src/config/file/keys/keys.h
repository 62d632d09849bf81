/* Configuration key table: names, types, defaults, limits and descriptions. It drives parsing,
 * validation and serialization, and a test checks docs/reference/configuration.md against it. */
#ifndef CONFIG_FILE_KEYS_KEYS_H
#define CONFIG_FILE_KEYS_KEYS_H

#include <jansson.h>

#include "config/model/fields/scalar.h"
#include "core/base/err.h"
#include "core/base/str.h"

enum keys_type {
    KEYS_MAP,       /* holds other keys; with an offset: a bool, true if the map is present */
    KEYS_STRING,    /* char * */
    KEYS_STRINGS,   /* struct model_strings */
    KEYS_HOSTS,     /* struct model_strings from an address or a list of them */
    KEYS_BOOL,      /* bool */
    KEYS_INT,       /* int64_t */
    KEYS_MS,        /* int64_t in ms; a bare number is ms */
    KEYS_WORD,      /* an enum, one of words */
    KEYS_PAIRS,     /* struct config_pairs from a map of header names to values */
    KEYS_USERS,     /* struct config_users from a list of {username, password} */
    KEYS_ROLES,     /* json_t * from a map of group names to roles (config/model/roles.h) */
    KEYS_RESOURCES, /* proxy.init_resources (config/file/resources.h) */
    KEYS_IGNORED,   /* a boolean that is accepted and has no effect */
    /* Legacy keys of DGate 1 and 2 (config/file/keys/legacy_keys.h). False, 0 and empty count as
     * absent. */
    KEYS_RENAMED,    /* an old name of .replacement, which is INT, MS or BOOL */
    KEYS_SET_ZERO,   /* a boolean: true sets .replacement to 0 */
    KEYS_UNUSED,     /* no effect; a warning gives .note as the reason */
    KEYS_REJECTED,   /* rejected with .note as the message */
    KEYS_TRANSLATED, /* by config/file/load/legacy_cluster.h; .note names the keys that it sets */
};

/* What a reload does when the key has changed. 0 is no value, so that each row must say it. */
enum keys_reload {
    KEYS_LIVE = 1,       /* new processes replace the running ones */
    KEYS_RESTART,        /* keeps the running value, and logs both; so it must be no secret */
    KEYS_WITH_RESOURCES, /* the running control process applies it, as it does sites */
    KEYS_IMPLIED,        /* the same while sites imply it; LIVE if the file gives it */
};

/* The default of console_log_level. */
enum { KEYS_AS_LOG_LEVEL = -1 };

struct keys_word {
    const char *text;
    unsigned value; /* a value's first entry is its canonical spelling */
};

struct keys_key {
    const char *path;  /* "proxy.port" */
    const char *alias; /* path of its standard name, in the same map; or NULL */
    enum keys_reload reload;
    enum keys_type type;
    enum scalar_unit unit;    /* INT; default_int, min and max are in this unit */
    size_t offset;            /* in struct config */
    size_t size;              /* of that member */
    int64_t default_int;      /* BOOL, INT, MS, WORD */
    const char *default_text; /* STRING; NULL: "" */
    int64_t min;              /* INT, MS; MAP: with fewer keys it counts as absent */
    int64_t max;              /* for strings and list elements: bytes */
    /* INT: the offset of a bool that "auto" sets; the value is then default_int. 0: no "auto". */
    size_t auto_offset;
    bool is_auto_by_default;
    const char *note;
    /* RENAMED, SET_ZERO: the key that it sets. UNUSED: a key that must also be set, or NULL. */
    const char *replacement;
    const struct keys_word *words;                          /* WORD; ends with a NULL text */
    enum err_code (*check)(struct str text, struct err *e); /* validates each string; may be NULL */
    const char *doc;
    /* A guard restricts access or resource use, so a misspelling of it is an error and not a
     * warning. */
    bool guards;
};

/* All keys; a map precedes its children. */
extern const struct keys_key keys_all[];
extern const size_t keys_count;

/* Returns the key with that path, or NULL. */
const struct keys_key *keys_find(struct str path);

/* Returns true for a legacy key of DGate 1 or 2, which the reader skips. */
bool keys_is_legacy(const struct keys_key *k);

/* Returns true if k is a guard, or a map that contains one. */
bool keys_is_guard(const struct keys_key *k);

/* Returns the map in tree that holds the last segment of path, or NULL. */
json_t *keys_map_of(json_t *tree, const char *path);

/* Returns the value at path; NULL if it is absent or null. */
json_t *keys_value_at(json_t *tree, const char *path);

/* Returns the part of path after the last dot. */
const char *keys_last_name(const char *path);

/* Returns the canonical spelling of a WORD's value. */
const char *keys_word_text(const struct keys_key *k, unsigned value);

#endif
