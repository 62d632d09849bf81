#include "cli/command_table.h"

#include <string.h>

#include "cli/account/change_password_command.h"
#include "cli/account/context_command.h"
#include "cli/account/credential_command.h"
#include "cli/account/hash_password_command.h"
#include "cli/account/login_command.h"
#include "cli/account/logout_command.h"
#include "cli/apply/apply_command.h"
#include "cli/apply/backup_command.h"
#include "cli/apply/diff_command.h"
#include "cli/apply/export_command.h"
#include "cli/apply/history_command.h"
#include "cli/apply/plan_command.h"
#include "cli/apply/restore_command.h"
#include "cli/apply/revert_command.h"
#include "cli/apply/rollback_command.h"
#include "cli/completion_command.h"
#include "cli/dev/dev_command.h"
#include "cli/dev/schema_command.h"
#include "cli/kong/import_command.h"
#include "cli/ops/cluster_command.h"
#include "cli/ops/doctor_command.h"
#include "cli/ops/encryption_command.h"
#include "cli/ops/events_command.h"
#include "cli/ops/failures_command.h"
#include "cli/ops/health_command.h"
#include "cli/ops/logs_command.h"
#include "cli/ops/stats_command.h"
#include "cli/ops/status_command.h"
#include "cli/ops/top_command.h"
#include "cli/ops/trace_command.h"
#include "cli/ops/usage_command.h"
#include "cli/ops/version_command.h"

const struct command *const command_table[] = {&apply_command,
                                               &diff_command,
                                               &plan_command,
                                               &export_command,
                                               &import_command,
                                               &history_command,
                                               &revert_command,
                                               &rollback_command,
                                               &backup_command,
                                               &restore_command,
                                               &dev_command,
                                               &logs_command,
                                               &failures_command,
                                               &trace_command,
                                               &doctor_command,
                                               &events_command,
                                               &stats_command,
                                               &top_command,
                                               &usage_command,
                                               &login_command,
                                               &logout_command,
                                               &context_command,
                                               &change_password_command,
                                               &status_command,
                                               &cluster_command,
                                               &encryption_command,
                                               &health_command,
                                               &version_command,
                                               &completion_command,
                                               &schema_command,
                                               &credential_command,
                                               &hash_password_command,
                                               NULL};

const struct command *command_table_find(const char *name)
{
    for (const struct command *const *c = command_table; *c != NULL; c++)
        if (strcmp(name, strrchr((*c)->usage->program, ' ') + 1) == 0)
            return *c;
    return NULL;
}
