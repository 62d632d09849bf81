#include "programs/server/worker/module_log.h"

#include <stdio.h>

#include "core/base/time_units.h"

enum { TEXT_SIZE = 96, FAILURES_MAX = 1000 };

static void write_to_ring(const struct module_log *m, const struct script_call_site *from,
                          const struct script_line *line)
{
    const struct node_logs_line entry = {.level = line->level,
                                         .line = line->at.line,
                                         .column = line->at.column,
                                         .ns = from->ns,
                                         .module = from->module,
                                         .route = from->route,
                                         .function = from->function,
                                         .request = from->request,
                                         .trace = from->trace,
                                         .file = line->at.file,
                                         .text = line->text,
                                         .values = line->values};
    node_logs_write(m->logs, m->slot, &entry);
}

static void report_dropped(const struct module_log *m, int64_t n, const char *what)
{
    char text[TEXT_SIZE];
    if (n <= 0)
        return;
    (void)snprintf(text, sizeof(text), "%lld lines %s", (long long)n, what);
    const struct script_line line = {.level = LOG_WARN, .text = str_of(text)};
    log_write(line.level, "module", "%s", text);
    write_to_ring(m, &(struct script_call_site){0}, &line);
}

void module_log_report_drops(struct module_log *m, uint64_t now_ms)
{
    if (now_ms / MS_PER_S == m->second)
        return;
    report_dropped(m, m->count - m->config->limits.module_log_lines,
                   "of modules dropped (limits.module_log_lines)");
    report_dropped(m, m->failures - FAILURES_MAX, "about failed requests dropped");
    m->second = now_ms / MS_PER_S;
    m->count = 0;
    m->failures = 0;
}

bool module_log_admit_failure(struct module_log *m, uint64_t now_ms)
{
    module_log_report_drops(m, now_ms);
    return ++m->failures <= FAILURES_MAX;
}

void module_log_add(struct module_log *m, uint64_t now_ms, const struct script_call_site *from,
                    const struct script_line *line)
{
    if (line->level < m->config->proxy.console_log_level)
        return;
    module_log_report_drops(m, now_ms);
    if (++m->count > m->config->limits.module_log_lines)
        return;
    write_to_ring(m, from, line);
    const struct log_field fields[] = {{"namespace", from->ns},
                                       {"name", from->label.len > 0 ? from->label : from->module},
                                       {"route", from->route},
                                       {"function", from->function}};
    log_write_fields(line->level, "module", line->text, fields, from->route.len > 0 ? 4 : 2);
}
