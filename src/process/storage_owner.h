/* Storage owner: each storage directory names the configuration file of its last server. That tells
 * a store that was left behind in the working directory from the store of another file. */
#ifndef PROCESS_STORAGE_OWNER_H
#define PROCESS_STORAGE_OWNER_H

#include "core/base/err.h"

struct config;

/* Names the file in storage.dir, and keeps that directory out of git. The caller has its lock. */
void storage_owner_claim(const struct config *c);

/* Returns INVALID, with the line to add, if the relative storage.dir also leads to a store from the
 * working directory, and that store may be this file's. */
enum err_code storage_owner_check(const struct config *c, struct err *e)
    __attribute__((warn_unused_result));

#endif
