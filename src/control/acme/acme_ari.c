#include "control/acme/acme_ari.h"

#include <jansson.h>
#include <stdlib.h>

#include "control/acme/acme_client.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json.h"

enum { URL_MAX = 4096 };

struct acme_ari {
    struct acme_ari_options options;
    struct acme_client *acme_client;
    struct buf id;
    struct buf url;
};

static void end(struct acme_ari *r, const struct acme_ari_result *result)
{
    r->options.done(r->options.user, result);
}

static void on_info(void *user, const struct acme_response *response)
{
    struct acme_ari *r = user;
    const json_t *window = json_object_get(response->json, "suggestedWindow");
    struct acme_ari_result result = {.error = response->error,
                                     .retry_after_s = response->retry_after_s};
    struct err e = {0};
    if (response->error == NULL) {
        result.has_window =
            now_parse_rfc3339(json_text_member(window, "start"), 0, &result.begins_ms) &&
            now_parse_rfc3339(json_text_member(window, "end"), 0, &result.ends_ms) &&
            result.begins_ms < result.ends_ms;
        if (!result.has_window) {
            (void)err_set(&e, ERR_INVALID, "invalid suggestedWindow (RFC 9773)");
            result.error = &e;
        }
    }
    end(r, &result);
}

static void on_directory(void *user, const struct acme_response *response)
{
    struct acme_ari *r = user;
    const struct str url = json_text_member(response->json, "renewalInfo");
    if (response->error != NULL) {
        end(r, &(struct acme_ari_result){.error = response->error,
                                         .retry_after_s = response->retry_after_s});
        return;
    }
    if (url.len == 0 || !buf_addf(&r->url, "%.*s%s%.*s", STR_ARG(url),
                                  str_ends(url, STR("/")) ? "" : "/", STR_ARG(buf_str(&r->id))))
        end(r, &(struct acme_ari_result){0});
    else
        acme_client_get(r->acme_client, buf_str(&r->url), on_info, r);
}

struct acme_ari *acme_ari_fetch(const struct acme_ari_options *options)
{
    struct acme_ari *r = mem_alloc(sizeof(*r));
    *r = (struct acme_ari){.options = *options,
                           .acme_client = acme_client_create(options->loop, options->client, NULL)};
    buf_init(&r->id, URL_MAX);
    buf_init(&r->url, URL_MAX);
    (void)!buf_add(&r->id, options->id);
    acme_client_get(r->acme_client, options->directory, on_directory, r);
    return r;
}

void acme_ari_destroy(struct acme_ari *r)
{
    if (r == NULL)
        return;
    acme_client_destroy(r->acme_client);
    buf_finish(&r->id);
    buf_finish(&r->url);
    free(r);
}
