/* Store integrity check. LMDB has no checksums and trusts every page. It opens a truncated file, or
 * one copied while a server wrote to it, and aborts the process later. */
#ifndef STATE_STORE_STORE_CHECK_H
#define STATE_STORE_STORE_CHECK_H

#include "core/base/err.h"

/* Reads all used pages of the data file in dir, which must have no writer. Returns INVALID with the
 * problem and the fix if the file is corrupt. A missing file is OK. */
enum err_code store_check(const char *dir, struct err *e) __attribute__((warn_unused_result));

/* Like store_check(), but e has only the problem. *remedy gets the fix, if there is one. */
enum err_code store_check_find(const char *dir, const char **remedy, struct err *e)
    __attribute__((warn_unused_result));

/* Does the same as store_check() for the open data file of a store in use. The caller holds a snapshot, which keeps
 * the writer from reusing the pages of that state and of later ones. Returns IO with the problem. */
enum err_code store_check_live(int fd, struct err *e) __attribute__((warn_unused_result));

#endif
