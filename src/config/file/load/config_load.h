/* Loading the server's file, for a caller that needs the places of its problems. */
#ifndef CONFIG_FILE_LOAD_CONFIG_LOAD_H
#define CONFIG_FILE_LOAD_CONFIG_LOAD_H

#include "config/file/report.h"

/* Like config_load(). It fills *r, which borrows path. The caller finishes it in any case. */
enum err_code config_load_report(const char *path, struct config **ret, struct report *r,
                                 struct err *e) __attribute__((warn_unused_result));

#endif
