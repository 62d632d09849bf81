#include "codec/prometheus.h"

#include <inttypes.h>

/* Line feeds and backslashes are always escaped, double quotes only in label values. */
static const char *escape_of(char c, bool in_label)
{
    if (c == '\n')
        return "\\n";
    if (c == '\\')
        return "\\\\";
    return c == '"' && in_label ? "\\\"" : NULL;
}

static bool add_escaped(struct buf *b, struct str text, bool in_label)
{
    bool ok = true;
    size_t from = 0;
    for (size_t i = 0; i < text.len; i++) {
        const char *escape = escape_of(text.p[i], in_label);
        if (escape == NULL)
            continue;
        ok = ok && buf_add(b, str_slice(text, from, i)) && buf_add(b, str_of(escape));
        from = i + 1;
    }
    return ok && buf_add(b, str_skip(text, from));
}

bool prometheus_family(struct buf *b, const char *name, enum prometheus_kind kind, const char *help)
{
    static const char *const kinds[] = {
        [PROMETHEUS_COUNTER] = "counter",
        [PROMETHEUS_GAUGE] = "gauge",
        [PROMETHEUS_HISTOGRAM] = "histogram",
        [PROMETHEUS_SUMMARY] = "summary",
    };
    return buf_addf(b, "# HELP %s ", name) && add_escaped(b, str_of(help), false) &&
           buf_addf(b, "\n# TYPE %s %s\n", name, kinds[kind]);
}

bool prometheus_sample(struct buf *b, const char *name, const struct prometheus_label *label,
                       uint64_t value)
{
    bool ok = buf_add(b, str_of(name));
    if (label != NULL)
        ok = ok && buf_addf(b, "{%s=\"", label->name) && add_escaped(b, label->value, true) &&
             buf_add(b, STR("\"}"));
    return ok && buf_addf(b, " %" PRIu64 "\n", value);
}

bool prometheus_gauges(struct buf *b, const struct prometheus_gauge *gauges, size_t n)
{
    bool ok = true;
    for (const struct prometheus_gauge *g = gauges; ok && g < gauges + n; g++) {
        ok = prometheus_family(b, g->name, PROMETHEUS_GAUGE, g->help) &&
             prometheus_sample(b, g->name, NULL, g->value);
    }
    return ok;
}

bool prometheus_decimal(struct buf *b, const char *name, uint64_t thousandths)
{
    return buf_addf(b, "%s %" PRIu64 ".%03" PRIu64 "\n", name, thousandths / 1000,
                    thousandths % 1000);
}

bool prometheus_histogram(struct buf *b, const char *name, const struct prometheus_histogram *h)
{
    uint64_t count = 0;
    bool ok = true;
    for (size_t i = 0; i < h->bound_count; i++) {
        count += h->counts[i];
        ok = ok &&
             buf_addf(b, "%s_bucket{le=\"%" PRIu32 "\"} %" PRIu64 "\n", name, h->bounds[i], count);
    }
    count += h->counts[h->bound_count];
    return ok && buf_addf(b, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n", name, count) &&
           buf_addf(b, "%s_sum %" PRIu64 "\n%s_count %" PRIu64 "\n", name, h->sum, name, count);
}

bool prometheus_add_label(struct buf *labels, const char *name, struct str value)
{
    return buf_addf(labels, "%s%s=\"", labels->len > 0 ? "," : "", name) &&
           add_escaped(labels, value, true) && buf_add(labels, STR("\""));
}

bool prometheus_number(struct buf *b, const char *name, const char *suffix, struct str labels,
                       double value)
{
    const bool has_labels = labels.len > 0;
    return buf_addf(b, "%s%s%s%.*s%s %.15g\n", name, suffix, has_labels ? "{" : "", STR_ARG(labels),
                    has_labels ? "}" : "", value);
}
