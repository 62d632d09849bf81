#include "config/file/sites/site_target.h"

#include <stdlib.h>

#include "config/model/fields/scalar.h"
#include "config/model/services/service_url.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

/* Adds "NAMESPACE:PATH" to an allow list of the server. */
static void allow(struct site_output *out, const char *list, const struct site_block_setting *ns,
                  struct str path, const char *place)
{
    const struct str given = json_text_str(ns != NULL ? ns->value : NULL);
    const struct str name = given.len > 0 ? given : STR("default");
    json_t *entry = json_sprintf("%.*s:%.*s", STR_ARG(name), STR_ARG(path));
    if (entry != NULL)
        site_output_need_element(out, list, entry, place);
}

/* Returns the URL of an upstream as a new string, or NULL after reporting a problem. */
static json_t *url_of(struct site_output *out, json_t *value, const struct site_block_setting *ns,
                      const char *place)
{
    struct service_url_socket socket;
    const struct str text = json_text_str(value);
    const struct str authority = str_slice(text, 0, str_index(text, '/', 0));
    const size_t colon = str_index(authority, ':', 0);
    if (service_url_split_socket(text, &socket)) {
        allow(out, "unix_sockets", ns, socket.path, place);
        return json_incref(value);
    }
    if (str_contains(text, STR("://")))
        return json_incref(value);
    if (colon > 0 && colon < authority.len)
        return json_sprintf("http://%s", text.p);
    report_value(out->r, place,
                 "expected an upstream with a port or a scheme, such as localhost:3000; a folder "
                 "starts with ./ or /");
    return NULL;
}

void site_target_urls(const struct site_output_entry *service,
                      const struct site_block_setting *upstream,
                      const struct site_block_setting *ns)
{
    const bool is_list = json_array_size(upstream->value) > 0;
    json_t *urls = json_array();
    site_output_set(service, "urls", urls, upstream->place);
    for (size_t i = 0; i < (is_list ? json_array_size(upstream->value) : 1); i++) {
        json_t *place = json_sprintf(is_list ? "%s[%zu]" : "%s", upstream->place, i);
        json_t *value = is_list ? json_array_get(upstream->value, i) : upstream->value;
        json_t *url = url_of(service->out, value, ns, json_string_value(place));
        site_output_origin(service, json_string_value(place), "urls[%zu]", i);
        if (url != NULL)
            json_push(urls, url);
        json_decref(place);
    }
}

/* Appends the segments of path to the n bytes of out, resolving "." and "..". Returns the new
 * length. */
static size_t add_segments(char *out, size_t n, struct str path)
{
    while (path.len > 0) {
        const struct str segment = str_slice(path, 0, str_index(path, '/', 0));
        path = str_skip(path, segment.len < path.len ? segment.len + 1 : segment.len);
        if (str_eq(segment, STR(".."))) {
            const char *slash = memrchr(out, '/', n);
            n = slash != NULL ? (size_t)(slash - out) : 0;
        } else if (segment.len > 0 && !str_eq(segment, STR("."))) {
            out[n++] = '/';
            memcpy(out + n, segment.p, segment.len);
            n += segment.len;
        }
    }
    return n;
}

bool site_target_check_path(struct site_output *out, const json_t *value, const char *place)
{
    if (json_string_length(value) > 0)
        return true;
    report_value(out->r, place, "expected a path, got %s",
                 json_is_string(value) ? "an empty string" : scalar_type_name(value));
    return false;
}

json_t *site_target_absolute(const char *dir, struct str text)
{
    const struct str base = str_starts(text, STR("/")) ? STR("") : str_of(dir);
    char *path = mem_alloc(base.len + text.len + sizeof("//"));
    const size_t len = add_segments(path, add_segments(path, 0, base), text);
    json_t *absolute = json_text_string(len > 0 ? (struct str){path, len} : STR("/"));
    free(path);
    return absolute;
}

json_t *site_target_folder(struct site_output *out, const struct site_block_setting *folder,
                           const struct site_block_setting *ns)
{
    if (!site_target_check_path(out, folder->value, folder->place))
        return json_string("");
    json_t *root = site_target_absolute(out->dir, json_text_str(folder->value));
    allow(out, "static_dirs", ns, json_text_str(root), folder->place);
    return root;
}
