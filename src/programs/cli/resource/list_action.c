/* "dgate KIND list": lists the resources of a kind. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/resource/tag_filter.h"
#include "programs/cli/term/diag.h"

enum { PATH_MAX_BYTES = 8192, PAGE = 1000 };

/* Appends the next page of documents, which are always paginated. Sets *more if pages remain. */
static enum exit_status append_page(struct client *c, const struct model_ref *ref, json_t *list,
                                    bool *more)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok = resource_path_write(&path, ref) &&
                    buf_addf(&path, "&limit=%d&offset=%zu", PAGE, json_array_size(list));
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    const enum exit_status status =
        ok ? api_call_send(c, &get, &response) : diag_usage("the request URL is too long");
    buf_finish(&path);
    if (status != EXIT_STATUS_OK)
        return status;
    json_t *page = json_object_get(response.json, "data");
    const json_int_t count = json_get_int(response.json, "count");
    (void)json_array_extend(list, page);
    *more = json_array_size(page) > 0 && (json_int_t)json_array_size(list) < count;
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status list_documents(struct client *c, const struct model_ref *ref, json_t *list)
{
    enum exit_status status = EXIT_STATUS_OK;
    bool more = true;
    while (more && status == EXIT_STATUS_OK)
        status = append_page(c, ref, list, &more);
    return status;
}

static enum exit_status list_others(struct client *c, const struct model_ref *ref, json_t *list)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const enum exit_status status = api_call_resource(c, &get, ref, &response);
    if (status == EXIT_STATUS_OK)
        (void)json_array_extend(list, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return status;
}

static enum exit_status run(struct action_call *call)
{
    json_t *list = json_array();
    const struct model_ref ref = action_ref(call);
    const enum exit_status status = call->kind == MODEL_DOCUMENT
                                        ? list_documents(call->client, &ref, list)
                                        : list_others(call->client, &ref, list);
    json_t *selected = tag_filter_select(call->tags, list);
    if (status == EXIT_STATUS_OK)
        print_resources(call->globals->format, call->kind, selected);
    json_decref(selected);
    json_decref(list);
    return status;
}

const struct action list_action = {
    .name = "list",
    .alias = "ls",
    .summary = "list resources",
    .flags = ACTION_TAGS,
    .run = run,
};
