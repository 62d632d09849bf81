/* Author: the middleware that has last chosen an error status, which the layers around it may have
 * kept. */
#ifndef SCRIPT_SCRIPT_AUTHOR_H
#define SCRIPT_SCRIPT_AUTHOR_H

#include "core/base/str.h"

struct script_run;

struct script_author {
    struct str module; /* lives as long as the program */
    uint16_t status;   /* 0: there is no author */
};

struct script_author script_author_of(const struct script_run *r);

#endif
