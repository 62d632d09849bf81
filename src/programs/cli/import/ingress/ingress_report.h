/* Ingress report: "dgate import" for Kubernetes manifests. It lists what their Ingresses would
 * lose on DGate. Nothing needs converting, because the controller reads Ingresses as they are. */
#ifndef PROGRAMS_CLI_IMPORT_INGRESS_INGRESS_REPORT_H
#define PROGRAMS_CLI_IMPORT_INGRESS_INGRESS_REPORT_H

#include <jansson.h>
#include <stdbool.h>

#include "programs/cli/client/global_options.h"
#include "programs/cli/term/exit_status.h"

/* Prints the report. Fails if an Ingress, a path or a guard would be lost. has_options is true if
 * the command line has options for another format. */
enum exit_status ingress_report_print(const struct global_options *g, const json_t *manifests,
                                      bool has_options);

/* Prints the chart values for the ConfigMap of ingress-nginx, and reports its keys on standard error.
 * Fails if a guard would be lost. */
enum exit_status ingress_report_print_values(const struct global_options *g,
                                             const json_t *manifests);

#endif
