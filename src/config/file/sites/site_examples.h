/* Site examples: a working line for each common setting, and the words by which users guess it.
 * Errors show them (config/file/sites/site_hints.h). The words are never accepted as keys. */
#ifndef CONFIG_FILE_SITES_SITE_EXAMPLES_H
#define CONFIG_FILE_SITES_SITE_EXAMPLES_H

#include "core/base/str.h"

/* Each member may be NULL. The lines are YAML, and " and " separates two of them. */
struct site_examples_row {
    const char *line;    /* in a site */
    const char *address; /* below "sites" */
    const char *top;     /* at the top level of the file */
    const char *note;    /* precedes the lines; with a final comma, in the same clause */
    /* Separated by spaces, and matched in any spelling. "a.b" is b as a key or value within a. */
    const char *words;
    const char
        *takes; /* the settings that get the guess's values (config/file/sites/site_values.h) */
    const char *off; /* the whole hint for a guess that turns the feature off */
};

/* Returns the first key of the row's line, or an empty string. */
struct str site_examples_setting(const struct site_examples_row *row);

/* Returns the row that has key as a word, or else the first one for that setting; or NULL. */
const struct site_examples_row *site_examples_find(struct str key);

/* Returns the row for a key or value that stands anywhere within outer, or NULL. */
const struct site_examples_row *site_examples_find_within(struct str outer, struct str inner);

/* Returns the row with a word that key misspells, begins with or ends with; or NULL. */
const struct site_examples_row *site_examples_find_similar(struct str key);

#endif
