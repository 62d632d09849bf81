/* list (pages) -> watch -> watch -> ...     An expired version leads back to the list.
 *
 * The server ends each watch request after timeoutSeconds. Bookmarks are no heartbeat, so only a
 * request that outlasts that time reveals a dead connection. */
#include "kube/client/api_watch.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/container.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/time_units.h"
#include "codec/url.h"
#include "io/loop.h"
#include "kube/client/api_backoff.h"
#include "kube/client/kube_call.h"

enum {
    PAGE_SIZE = 500,
    TARGET_MAX = 15 * 1024,
    EVENT_MAX = 32 * 1024 * 1024,
    LIST_TIMEOUT_MS = 70 * 1000, /* the server's own is a minute */
    SHORT_WATCH_MS = 500,        /* a watch that ends sooner without an event has failed */
    MISSING_ATTEMPTS = 8,        /* lists with 404, before known objects count as deleted */
    CREDIT = 256 * 1024,
};

#define METADATA(kind) "application/json;as=" kind ";g=meta.k8s.io;v=v1"

struct api_watch {
    struct api_watch_options options;
    struct api_watch_stats stats;
    struct timeout timer; /* of the next attempt, or of the running watch request */
    uint32_t failures;    /* consecutive */
    char *version;        /* NULL: a list comes next */
    bool is_failing;      /* a warning was logged */
    bool is_missing;      /* the server does not know the kind */

    struct kube_call list;
    char *next_page;    /* NULL: the first */
    uint32_t not_found; /* consecutive lists with 404 */
    uint32_t page_size;

    /* Of the running watch request: */
    struct exchange *x;
    struct buf input;
    uint16_t status;
    uint64_t retry_after_ms;
    uint64_t opened_ms;
    bool has_events;
    char error[API_TEXT_ERROR_SIZE];
};

static void next(struct api_watch *w);

static void set_text(char **slot, struct str text)
{
    free(*slot);
    *slot = text.len > 0 ? mem_dup(text.p, text.len) : NULL;
}

static void retry(struct api_watch *w, const char *verb, const char *why, uint64_t retry_after_ms)
{
    if (!w->is_failing)
        log_warn("kubernetes", "cannot %s %s, retrying: %s", verb, w->options.name, why);
    w->is_failing = true;
    w->stats.is_current = false;
    timeout_set(&w->timer, api_backoff_ms(++w->failures, retry_after_ms));
}

static void recover(struct api_watch *w)
{
    if (w->is_failing)
        log_info("kubernetes", "the API server serves %s again", w->options.name);
    w->is_failing = false;
    if (!w->stats.is_current) {
        w->stats.is_current = true;
        w->options.events->resume(w->options.user);
    }
}

/* --- lists --- */

static void begin_list(struct api_watch *w)
{
    w->stats.is_listed = false;
    w->stats.is_current = false;
    w->options.events->begin_list(w->options.user);
}

static void end_list(struct api_watch *w)
{
    w->stats.is_listed = true;
    w->stats.is_current = true;
    w->stats.lists++;
    w->options.events->end_list(w->options.user);
}

/* A starting API server, or a proxy in front of it, can respond 404 for a kind that exists. */
static bool may_be_missing(const struct api_watch *w)
{
    return w->options.is_custom &&
           (w->stats.lists == 0 || w->is_missing || w->not_found >= MISSING_ATTEMPTS);
}

static void on_missing(struct api_watch *w)
{
    w->is_failing = false;
    if (!w->is_missing) {
        log_info("kubernetes", "the API server has no %s: is their CRD installed?",
                 w->options.name);
        begin_list(w);
        end_list(w);
    }
    w->is_missing = true;
    recover(w);
    timeout_set(&w->timer, api_backoff_jitter(w->options.timeout_ms / 4));
}

static void on_page(struct kube_call *call, const struct kube_call_result *result)
{
    struct api_watch *w = container_of(call, struct api_watch, list);
    if (result->ok && w->next_page == NULL)
        begin_list(w);
    json_t *list =
        result->ok ? api_text_list(result->body, w->options.events->put, w->options.user) : NULL;
    const struct str version = api_text_metadata(list, "resourceVersion");
    set_text(&w->next_page, api_text_metadata(list, "continue"));
    w->not_found = result->status == 404 ? w->not_found + 1 : 0;
    if (result->status == 404 && may_be_missing(w)) {
        on_missing(w);
    } else if (version.len == 0) {
        if (result->is_too_large)
            w->page_size = w->page_size / 4 + 1;
        set_text(&w->next_page, STR(""));
        retry(w, "list", result->ok ? "the response is malformed" : result->error,
              result->retry_after_ms);
    } else {
        w->is_missing = false;
        if (w->next_page == NULL) {
            set_text(&w->version, version);
            end_list(w);
        }
        next(w);
    }
    json_decref(list);
}

static void request_page(struct api_watch *w, struct buf *target)
{
    (void)!(buf_addf(target, "?limit=%" PRIu32, w->page_size) && w->next_page != NULL &&
            buf_add(target, STR("&continue=")) && url_encode(target, str_of(w->next_page)));
    const struct kube_call_options options = {
        .method = "GET",
        .target = buf_str(target),
        .accept = w->options.metadata_only ? METADATA("PartialObjectMetadataList") : NULL,
        .timeout_ms = LIST_TIMEOUT_MS,
        .done = on_page,
    };
    kube_call_start(&w->list, w->options.client, &options);
}

/* --- watch requests --- */

static void close_request(struct api_watch *w)
{
    if (w->x != NULL) {
        exchange_detach(w->x);
        exchange_reset(w->x, EXCHANGE_CANCELED);
    }
    w->x = NULL;
    buf_finish(&w->input);
}

/* The code comes in the response head or in an ERROR event. 504 means that the version is ahead of
 * the server, as after a restore of etcd. */
static void on_error(struct api_watch *w, uint16_t code, struct str body)
{
    api_text_error(code, body, w->error);
    close_request(w);
    if (code == 404 || code == 410 || code == 504)
        set_text(&w->version, STR(""));
    if (code == 410) {
        w->stats.is_current = false;
        log_info("kubernetes", "the watch of %s has expired: listing them again", w->options.name);
        timeout_set(&w->timer, api_backoff_ms(++w->failures, 0));
    } else {
        retry(w, "watch", w->error, w->retry_after_ms);
    }
}

/* Events may be lost, so only a list helps. */
static void on_malformed(struct api_watch *w)
{
    close_request(w);
    set_text(&w->version, STR(""));
    retry(w, "watch", "an event is malformed or too large", 0);
}

static void on_event(struct api_watch *w, struct str line)
{
    const struct str type = api_text_member(line, STR("type"));
    const struct str text = api_text_member(line, STR("object"));
    if (str_eq(type, STR("\"ERROR\""))) {
        uint64_t code = 0;
        const bool has_code = str_to_u64(api_text_member(text, STR("code")), UINT16_MAX, &code);
        on_error(w, has_code ? (uint16_t)code : 500, text);
        return;
    }
    json_t *object = api_text_object(text);
    const struct str version = api_text_metadata(object, "resourceVersion");
    if (version.len == 0) {
        on_malformed(w);
    } else {
        set_text(&w->version, version);
        w->has_events = true;
        w->stats.events++;
        if (str_eq(type, STR("\"DELETED\"")))
            w->options.events->remove(w->options.user, object);
        else if (!str_eq(type, STR("\"BOOKMARK\"")))
            w->options.events->put(w->options.user, object);
    }
    json_decref(object);
}

static void expect_data(struct api_watch *w)
{
    timeout_set(&w->timer, w->options.timeout_ms + w->options.timeout_ms / 4);
}

static void on_head(struct exchange *x, const struct http_head *head)
{
    struct api_watch *w = x->user;
    w->status = head->status;
    w->retry_after_ms = api_backoff_retry_after_ms(head);
    api_client_note_status(w->options.client, head->status);
    if (head->status == 200)
        recover(w);
    expect_data(w);
    exchange_grant(x, CREDIT);
}

static void on_data(struct exchange *x, struct str data)
{
    struct api_watch *w = x->user;
    size_t from = w->input.len; /* no line ends before it */
    if (!buf_add(&w->input, data)) {
        on_malformed(w);
        return;
    }
    expect_data(w);
    exchange_grant(x, data.len);
    while (w->status == 200) {
        const struct str text = buf_str(&w->input);
        const size_t end = str_index(text, '\n', from);
        if (end == text.len)
            break;
        if (end > 0)
            on_event(w, str_slice(text, 0, end));
        if (w->x == NULL)
            return;
        buf_consume(&w->input, end + 1);
        from = 0;
    }
    if (w->input.len == 0)
        buf_finish(&w->input);
}

static void on_reset(struct exchange *x, const struct exchange_reset *why)
{
    struct api_watch *w = x->user;
    kube_call_describe_reset(why, w->error);
    if (w->status == 0)
        api_client_note_status(w->options.client, 0);
}

static void on_done(struct exchange *x)
{
    struct api_watch *w = x->user;
    const uint64_t now_ms = loop_now_ms(api_client_loop(w->options.client));
    w->x = NULL;
    if (w->status != 0 && w->status != 200) {
        on_error(w, w->status, buf_str(&w->input));
        return;
    }
    close_request(w);
    if (w->status == 200 && (w->has_events || now_ms - w->opened_ms >= SHORT_WATCH_MS))
        w->failures = 0;
    else if (w->error[0] == '\0')
        (void)snprintf(w->error, sizeof(w->error), "the server ended the watch at once");
    if (w->error[0] != '\0')
        retry(w, "watch", w->error, 0);
    else
        next(w);
}

static void request_events(struct api_watch *w, struct buf *target)
{
    static const struct exchange_events events = {
        .on_head = on_head, .on_data = on_data, .on_reset = on_reset, .on_done = on_done};
    (void)!(buf_addf(target,
                     "?watch=true&allowWatchBookmarks=true&timeoutSeconds=%" PRIu64
                     "&resourceVersion=",
                     w->options.timeout_ms / MS_PER_S) &&
            url_encode(target, str_of(w->version)));
    const struct api_client_request request = {
        .method = "GET",
        .target = buf_str(target),
        .accept = w->options.metadata_only ? METADATA("PartialObjectMetadata") : NULL};
    w->status = 0;
    w->retry_after_ms = 0;
    w->has_events = false;
    w->error[0] = '\0';
    w->opened_ms = loop_now_ms(api_client_loop(w->options.client));
    w->x = api_client_open(w->options.client, &request, &events, w);
    expect_data(w);
}

static void next(struct api_watch *w)
{
    struct buf target;
    buf_init(&target, TARGET_MAX);
    (void)!buf_add(&target, w->options.path);
    timeout_clear(&w->timer);
    if (w->version == NULL)
        request_page(w, &target);
    else
        request_events(w, &target);
    buf_finish(&target);
}

static void on_timer(struct timeout *t)
{
    struct api_watch *w = container_of(t, struct api_watch, timer);
    if (w->x == NULL) {
        next(w);
        return;
    }
    close_request(w);
    api_client_drop_connections(w->options.client);
    retry(w, "watch", "the connection is silent", 0);
}

struct api_watch *api_watch_create(const struct api_watch_options *options)
{
    struct api_watch *w = mem_alloc(sizeof(*w));
    w->options = *options;
    w->options.path.p = mem_dup(options->path.p, options->path.len);
    w->page_size = PAGE_SIZE;
    buf_init(&w->input, EVENT_MAX);
    timeout_init(&w->timer, api_client_loop(options->client), on_timer);
    next(w);
    return w;
}

void api_watch_destroy(struct api_watch *w)
{
    if (w == NULL)
        return;
    close_request(w);
    kube_call_cancel(&w->list);
    timeout_finish(&w->timer);
    str_free(w->options.path);
    free(w->version);
    free(w->next_page);
    free(w);
}

const struct api_watch_stats *api_watch_stats(const struct api_watch *w)
{
    return &w->stats;
}
