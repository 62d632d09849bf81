#include "programs/cli/ops/stats_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/kind_names.h"

enum { CELL_SIZE = 336, COLUMNS = 13 };
enum { ROUND_FROM = 100, KIB = 1024 };

const char *stats_table_kind(const char *word)
{
    static const enum model_kind kinds[] = {MODEL_NAMESPACE, MODEL_SERVICE, MODEL_ROUTE,
                                            MODEL_MODULE};
    enum model_kind kind = MODEL_KIND_COUNT;
    if (strcmp(word, "server") == 0)
        return "server";
    if (!kind_names_parse(str_of(word), &kind))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (kinds[i] == kind)
            return model_kind_name(kind);
    }
    return NULL;
}

struct table *stats_table_create(uint64_t seconds)
{
    const char *const headings[COLUMNS] = {
        "KIND",     "NAME",    seconds > 0 ? "REQ/S" : "REQUESTS",
        "ERRORS",   "ACTIVE",  "MEAN",
        "P50",      "P99",     "P99.9",
        "UPSTREAM", "MODULES", seconds > 0 ? "SENT/S" : "SENT",
        "4XX"};
    static const enum table_role roles[COLUMNS] = {
        TABLE_NAME,  TABLE_NAME,  TABLE_MAJOR,  TABLE_MAJOR, TABLE_NORMAL, TABLE_MINOR, TABLE_MAJOR,
        TABLE_MAJOR, TABLE_MINOR, TABLE_NORMAL, TABLE_MINOR, TABLE_MINOR,  TABLE_MAJOR};
    struct table *t = table_create(COLUMNS);
    for (size_t i = 0; i < COLUMNS; i++) {
        table_add(t, str_of(headings[i]));
        table_set_role(t, i, roles[i]);
    }
    return t;
}

static void add_text(struct table *t, const char *text)
{
    table_add(t, str_of(text));
}

/* Adds "0.31 ms", "120 ms" or "1.20 s"; "-" for 0. */
static void add_time(struct table *t, double ms)
{
    char text[CELL_SIZE] = "-";
    if (ms >= MS_PER_S)
        (void)snprintf(text, sizeof(text), "%.2f s", ms / MS_PER_S);
    else if (ms > 0)
        (void)snprintf(text, sizeof(text), "%.*f ms", ms < ROUND_FROM ? 2 : 0, ms);
    add_text(t, text);
}

static void add_count(struct table *t, double n, uint64_t seconds)
{
    char text[CELL_SIZE];
    const double shown = seconds > 0 ? n / (double)seconds : n;
    (void)snprintf(text, sizeof(text), "%.*f", seconds > 0 && shown < ROUND_FROM && n > 0 ? 1 : 0,
                   shown);
    add_text(t, text);
}

static void add_bytes(struct table *t, double n, uint64_t seconds)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    char text[CELL_SIZE];
    size_t unit = 0;
    if (seconds > 0)
        n /= (double)seconds;
    for (; n >= KIB && unit < ARRAY_LEN(units) - 1; unit++)
        n /= KIB;
    (void)snprintf(text, sizeof(text), "%.*f %s", unit > 0 && n < ROUND_FROM ? 1 : 0, n,
                   units[unit]);
    add_text(t, text);
}

static void add_name(struct table *t, const json_t *row)
{
    const struct str ns = json_text_member(row, "namespace");
    const struct str file = json_text_member(row, "moduleFile");
    const struct str base_name = file.len > 0 ? file : json_text_member(row, "name");
    const char *separator = file.len > 0 ? " " : "/";
    const struct str site = json_text_member(row, "site");
    char *name = mem_printf("%.*s%s%.*s%s%.*s", STR_ARG(ns), ns.len > 0 ? separator : "",
                            STR_ARG(site), site.len > 0 ? " " : "", STR_ARG(base_name));
    table_add(t, str_of(name));
    free(name);
}

void stats_table_add(struct table *t, const char *kind, const json_t *row, uint64_t seconds)
{
    const json_t *latency = json_object_get(row, "latencyMs");
    const double requests = json_get_number(row, "requests");
    const double divisor = requests > 0 ? requests : 1;
    const bool is_module = strcmp(kind, "module") == 0;
    add_text(t, kind);
    add_name(t, row);
    add_count(t, requests, seconds);
    add_count(t, json_get_number(row, "errors"), 0);
    add_count(t, json_get_number(row, "active"), 0);
    add_time(t, json_get_number(latency, "mean"));
    add_time(t, json_get_number(latency, "p50"));
    add_time(t, json_get_number(latency, "p99"));
    add_time(t, json_get_number(latency, "p999"));
    add_time(t, json_get_number(row, "upstreamMs") / divisor);
    add_time(t, json_get_number(row, is_module ? "processorMs" : "modulesMs") / divisor);
    add_bytes(t, json_get_number(row, "sentBytes"), seconds);
    add_count(t, json_get_number(json_object_get(row, "responses"), "4xx"), 0);
}

void stats_table_add_all(struct table *t, const char *kind, const json_t *list, uint64_t seconds)
{
    json_each (row, list)
        stats_table_add(t, kind, row, seconds);
}
