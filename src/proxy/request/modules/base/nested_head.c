#include "proxy/request/modules/base/nested_head.h"

#include <string.h>

#include "core/base/container.h"

/* Folders, error pages and handshakes read these from the received head, and must obey middleware. */
static bool selects_response(struct str name)
{
    static const struct str names[] = {{"Accept", 6},
                                       {"Accept-Encoding", 15},
                                       {"Content-Type", 12},
                                       {"Range", 5},
                                       {"Sec-WebSocket-Key", 17}};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (str_eq_nocase(name, names[i]))
            return true;
    }
    return str_starts_nocase(name, STR("If-"));
}

static void add_some(struct http_headers *to, const struct http_headers *from, bool selects)
{
    for (uint32_t i = 0; i < from->n; i++) {
        if (selects_response(from->v[i].name) == selects)
            to->v[to->n++] = from->v[i];
    }
}

static bool set_copy(struct http_headers *to, struct arena *a, struct str name, struct str value)
{
    return value.len == 0 || (arena_copy(a, value, &value) && http_head_set(to, a, name, value));
}

bool nested_head_build(struct arena *a, struct http_head *head, const struct http_head *client,
                       const struct script_exchange *outer, struct http_headers *given)
{
    struct http_headers *list = &head->headers;
    const uint32_t cap = list->n + client->headers.n + 1;
    *given = *list;
    *list = (struct http_headers){.v = arena_alloc_uninit(a, cap * sizeof(*list->v)), .cap = cap};
    if (list->v == NULL)
        return false;
    /* Later steps recognize a header of the client by the address of its strings. */
    for (uint32_t i = 0; i < given->n; i++) {
        const struct http_header *sent = http_head_find_equal(&client->headers, &given->v[i]);
        if (sent != NULL)
            given->v[i] = *sent;
    }
    add_some(list, &client->headers, false);
    add_some(list, given, true);
    head->scheme = client->scheme;
    head->authority = client->authority;
    head->host = client->host;
    head->version = client->version;
    head->te_trailers = client->te_trailers;
    return set_copy(list, a, STR("traceparent"), outer->traceparent) &&
           set_copy(list, a, STR("tracestate"), outer->tracestate);
}

/* Returns true if given is sent, with at most the escapes that the URL parser adds. */
static bool is_parsed_form(struct str given, struct str sent)
{
    static const char digits[] = "0123456789ABCDEF";
    for (size_t i = 0; i < sent.len; i++) {
        const unsigned char c = (unsigned char)sent.p[i];
        const char escape[] = {'%', digits[c >> 4], digits[c & 15]};
        if (str_starts(given, str_slice(sent, i, i + 1)))
            given = str_skip(given, 1);
        else if ((c > '~' || strchr("\"'<>^`{|}", c) != NULL) &&
                 str_starts(given, (struct str){escape, sizeof(escape)}))
            given = str_skip(given, sizeof(escape));
        else
            return false;
    }
    return given.len == 0;
}

bool nested_head_restore_target(struct arena *a, struct http_head *head, struct str path,
                                struct str query)
{
    const struct str target = head->target;
    if (str_index(target, '%', 0) == target.len)
        return true;
    const size_t mark = str_index(target, '?', 0);
    const bool has_query = mark < target.len;
    const struct str given_path = str_slice(target, 0, mark);
    const struct str given_query = str_skip(target, mark + has_query);
    if (!is_parsed_form(given_path, path))
        path = given_path;
    if (!is_parsed_form(given_query, query))
        query = given_query;
    return arena_printf(a, &head->target, "%.*s%s%.*s", (int)path.len, path.p, has_query ? "?" : "",
                        (int)query.len, query.len > 0 ? query.p : "");
}
