#include "core/codec/json/json_events.h"

enum { KEPT_MAX = 4096 }; /* a larger event does not leave its memory to a quiet stream */

void json_events_init(struct json_events *s, struct json_edit *editor, size_t max)
{
    *s = (struct json_events){.editor = editor};
    buf_init(&s->held, max);
    buf_init(&s->joined, max);
    buf_init(&s->edited, max);
}

static void release_scratch(struct json_events *s)
{
    json_index_finish(&s->index);
    buf_finish(&s->joined);
    buf_finish(&s->edited);
}

void json_events_finish(struct json_events *s)
{
    release_scratch(s);
    buf_finish(&s->held);
}

size_t json_events_size(const struct json_events *s)
{
    return s->held.cap;
}

static bool begins_like_object(struct str data)
{
    size_t at = 0;
    while (at < data.len && (data.p[at] == '[' || (unsigned char)data.p[at] <= ' '))
        at++;
    return at < data.len && data.p[at] == '{';
}

/* Each line of the data becomes a field. The first one's name is there already. */
static bool add_data(struct buf *out, struct str data)
{
    for (size_t end; (end = str_index(data, '\n', 0)) < data.len; data = str_skip(data, end + 1))
        if (!buf_add(out, str_slice(data, 0, end)) || !buf_add(out, STR("\ndata: ")))
            return false;
    return buf_add(out, data);
}

/* Puts the new data in the place of the first data field, and drops the others. */
static bool add_with_joined_data(struct buf *out, struct str event, struct str data)
{
    bool is_first = true;
    event = str_skip(event, str_starts(event, STR("\xEF\xBB\xBF")) ? 3 : 0);
    while (event.len > 0) {
        size_t end = 0;
        while (end < event.len && event.p[end] != '\n' && event.p[end] != '\r')
            end++;
        const struct str line = str_slice(event, 0, end);
        const size_t next = end + (end < event.len) + str_starts(str_skip(event, end), STR("\r\n"));
        const bool is_data = str_starts(line, STR("data:")) || str_eq(line, STR("data"));
        if (is_data && is_first && !(buf_add(out, STR("data: ")) && add_data(out, data)))
            return false;
        if (!is_data && !buf_add(out, line))
            return false;
        /* After a dropped line, a CR and an LF of two other lines would be one line end. */
        const struct str line_end = line.len > 0 ? STR("\n") : str_slice(event, 0, next);
        if ((!is_data || is_first) && end < event.len && !buf_add(out, line_end))
            return false;
        is_first = is_first && !is_data;
        event = str_skip(event, next);
    }
    return true;
}

static enum json_index_status add_event(struct json_events *s, struct str event, struct buf *out)
{
    struct str data = {0};
    if (event.len > s->held.max)
        return JSON_INDEX_TOO_LARGE;
    const bool has_data = sse_frame_data(event, &s->joined, &data);
    json_index_begin(&s->index, has_data ? data : STR(""));
    enum json_index_status status = json_index_advance(&s->index, SIZE_MAX);
    if (status == JSON_INDEX_INVALID && !begins_like_object(s->index.text))
        return buf_add(out, event) ? JSON_INDEX_DONE : JSON_INDEX_TOO_LARGE;
    if (status != JSON_INDEX_DONE)
        return status;
    buf_clear(&s->edited);
    json_edit_begin(s->editor, &s->index, &s->edited);
    status = json_edit_advance(s->editor, SIZE_MAX);
    if (status != JSON_INDEX_DONE)
        return status;
    const size_t before = out->len;
    const size_t start = s->joined.len > 0 ? 0 : (size_t)(data.p - event.p);
    if (s->joined.len > 0
            ? add_with_joined_data(out, event, buf_str(&s->edited))
            : buf_add(out, str_slice(event, 0, start)) && buf_add(out, buf_str(&s->edited)) &&
                  buf_add(out, str_skip(event, start + data.len)))
        return JSON_INDEX_DONE;
    out->len = before;
    return JSON_INDEX_TOO_LARGE;
}

/* Consumes the complete events of text. */
static enum json_index_status add_events(struct json_events *s, struct str *text, struct buf *out)
{
    enum json_index_status status = JSON_INDEX_DONE;
    for (size_t len; status == JSON_INDEX_DONE && (len = sse_frame_next(&s->frame, *text)) > 0;) {
        status = add_event(s, str_slice(*text, 0, len), out);
        *text = str_skip(*text, len);
    }
    return status;
}

enum json_index_status json_events_feed(struct json_events *s, struct str chunk, bool is_last,
                                        struct buf *out)
{
    enum json_index_status status = JSON_INDEX_DONE;
    const bool is_large = s->held.len + chunk.len > KEPT_MAX;
    while (status == JSON_INDEX_DONE && chunk.len > 0) {
        if (s->held.len == 0) {
            status = add_events(s, &chunk, out);
            if (status == JSON_INDEX_DONE && !buf_add(&s->held, chunk))
                status = JSON_INDEX_TOO_LARGE;
            break;
        }
        const size_t space = buf_available(&s->held);
        const struct str part = str_slice(chunk, 0, chunk.len < space ? chunk.len : space);
        if (part.len == 0 || !buf_add(&s->held, part))
            return JSON_INDEX_TOO_LARGE;
        chunk = str_skip(chunk, part.len);
        struct str rest = buf_str(&s->held);
        status = add_events(s, &rest, out);
        buf_consume(&s->held, s->held.len - rest.len);
    }
    if (status == JSON_INDEX_DONE && is_last && s->held.len > 0)
        status = add_event(s, buf_str(&s->held), out);
    if (is_large)
        release_scratch(s);
    if (s->held.len == 0)
        buf_finish(&s->held);
    return status;
}
