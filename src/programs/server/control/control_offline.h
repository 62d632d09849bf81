/* Offline control process: serves the admin API to the owner, and runs few jobs. */
#ifndef PROGRAMS_SERVER_CONTROL_CONTROL_OFFLINE_H
#define PROGRAMS_SERVER_CONTROL_CONTROL_OFFLINE_H

#include "control/file_sync/init_resources.h"

struct control;

/* Opens the link, and returns a runner of the jobs that requests depend on. */
struct job_runner *control_offline_open(struct control *c);

/* Applies the file's resources as the owner has asked. done gets c. */
void control_offline_apply_file(struct control *c, init_resources_done done);

#endif
