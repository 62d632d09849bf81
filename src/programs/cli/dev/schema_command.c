/* "dgate schema": prints the JSON Schema of configuration files. */
#include "config/file/schema/config_schema.h"
#include "control/kube/extensions/crd_schema.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"

static const struct usage USAGE = {
    .program = "dgate schema",
    .synopsis = "[Module | Policy]",
    .summary = "print the JSON Schema of configuration files, for editors",
    .text = "For editors with yaml-language-server, save it as dgate.schema.json and start your "
            "file with this line: # yaml-language-server: $schema=dgate.schema.json. With Module "
            "or Policy, it prints that Kubernetes CRD instead.",
};

static enum exit_status print_crd(const struct global_options *g, const char *kind)
{
    json_t *crd = crd_schema_create(kind);
    if (crd == NULL)
        return diag_usage("unexpected argument '%s'; expected Module or Policy", kind);
    print_value(g->format != GLOBAL_OPTIONS_AUTO ? g->format : GLOBAL_OPTIONS_YAML, crd);
    json_decref(crd);
    return EXIT_STATUS_OK;
}

static enum exit_status run(struct command_call *call)
{
    const struct global_options *g = call->globals;
    if (call->arguments.operands.n > 0)
        return print_crd(g, call->arguments.operands.v[0]);
    json_t *schema = config_schema_for_cli();
    print_value(g->format != GLOBAL_OPTIONS_AUTO ? g->format : GLOBAL_OPTIONS_JSON, schema);
    json_decref(schema);
    return EXIT_STATUS_OK;
}

const struct command schema_command = {.usage = &USAGE, .max_operands = 1, .run = run};
