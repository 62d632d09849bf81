#include "proxy/policies/static/static_download.h"

#include <errno.h>

#include "core/base/log.h"
#include "core/codec/crc64.h"
#include "core/io/memory_file.h"
#include "http/bulk_transfer.h"
#include "proxy/policies/static/static_worker.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum {
    SENDFILE_STEP = 2 * 1024 * 1024,
    VERIFY_STEP = 4 * 1024 * 1024, /* other jobs get the thread in between */
    /* A client must take a large read in this time, or it may get small ones for so many bytes. */
    LEASE_MS = 100,
    SLOW_BYTES = 8 * 1024 * 1024,
};

enum state { SENDING, READING, VERIFYING };

struct static_download {
    enum state state;
    struct str ahead;    /* the next bytes of the part, which the job has read */
    uint64_t slow_until; /* a file offset */
    bool is_whole;       /* not a range */
    bool has_copied;
    /* What the file must still contain at the end. The first span is its tail, or all of it if that
     * stands for sent bytes. The others are copied bytes, at most one for each part. */
    size_t span_count;
    size_t verified_count;
    struct static_file_span spans[];
};

bool static_download_init(struct static_response *s, struct arena *a)
{
    struct static_download *d =
        arena_alloc(a, sizeof(*d) + (1 + s->part_count) * sizeof(d->spans[0]));
    if (d == NULL)
        return false;
    d->spans[d->span_count++] = s->file->tail;
    d->is_whole = s->part_count == 1 && s->parts->length == s->file->size;
    s->download = d;
    return true;
}

static size_t at_most(uint64_t n, size_t max)
{
    return n < max ? (size_t)n : max;
}

static enum proxy_action fail(struct proxy_request *r, const char *why)
{
    proxy_request_timer_clear(r);
    if (!r->down->head_sent) /* modules are reading it */
        return proxy_error_reject(r, PROXY_CODE_FILES_UNAVAILABLE, "cannot read the file",
                                  str_of(why));
    log_warn("proxy", "request %.*s: aborted: cannot read the file for %.*s: %s", STR_ARG(r->id),
             STR_ARG(r->path), why);
    return proxy_request_abort(r, EXCHANGE_CANCELED);
}

static enum proxy_action fail_to_read(struct proxy_request *r, int error)
{
    return fail(r, error == ENODATA ? "it became shorter" : strerrordesc_np(error));
}

static void write_bytes(struct proxy_request *r, struct static_response *s, struct str data)
{
    proxy_policy_write(r, static_response_sink(r, s), data);
    static_response_advance(s->parts, data.len);
}

/* While modules read the file, the request's timer is theirs. */
static void clear_timer(struct proxy_request *r, const struct static_response *s)
{
    if (s->reader == NULL)
        proxy_request_timer_clear(r);
}

static enum proxy_action await_job(struct proxy_request *r, struct static_response *s,
                                   enum state state)
{
    s->download->state = state;
    clear_timer(r, s);
    if (s->reader == NULL)
        static_response_await_disk(r);
    return PROXY_SUSPEND;
}

/* --- reading on a thread --- */

static enum proxy_action start_read(struct proxy_request *r, struct static_response *s)
{
    const struct static_response_part *part = s->parts;
    const bool is_slow = s->reader != NULL || part->offset < s->download->slow_until;
    if (s->job == NULL)
        s->job = static_job_create(r, s->file->queue, &s->config->site);
    static_job_read(s->job, s->file, part->offset,
                    is_slow ? at_most(part->length, STATIC_JOB_CHUNK) : part->length,
                    &static_worker_of(r->proxy)->buffers);
    return await_job(r, s, READING);
}

static enum proxy_action finish_read(struct proxy_request *r, struct static_response *s)
{
    const int error = static_job_chunk(s->job, &s->download->ahead);
    if (error != 0)
        return fail_to_read(r, error);
    if (s->download->ahead.len > STATIC_JOB_CHUNK)
        proxy_request_timer_set(r, LEASE_MS);
    return PROXY_NEXT;
}

static void drop_ahead(struct proxy_request *r, struct static_response *s, size_t n)
{
    struct static_download *d = s->download;
    d->ahead = str_skip(d->ahead, n);
    if (d->ahead.len > 0)
        return;
    static_job_return_buffer(s->job);
    clear_timer(r, s);
}

/* Slow clients may keep half of the buffers. */
static void end_lease(struct proxy_request *r, struct static_response *s)
{
    if (static_worker_of(r->proxy)->buffers.lent_count <= STATIC_JOB_BUFFERS_MAX / 2) {
        proxy_request_timer_set(r, LEASE_MS);
        return;
    }
    s->download->slow_until = s->parts->offset + SLOW_BYTES;
    drop_ahead(r, s, s->download->ahead.len);
}

/* --- verifying --- */

/* Returns true if the n bytes that were just read are the last, and the file may have changed. A
 * multipart body ends with a part that has only text. */
static bool needs_verifying(const struct static_response *s, size_t n)
{
    return n == s->parts->length && (s->part_count == 1 || s->parts[1].length == 0) &&
           static_file_may_be_written(s->file);
}

/* Reads the spans again, and then sends the last bytes. found is the start of the current span. */
static enum proxy_action verify(struct proxy_request *r, struct static_response *s,
                                struct static_file_span found)
{
    struct static_download *d = s->download;
    for (; d->verified_count < d->span_count; d->verified_count++) {
        const struct static_file_span *wanted = &d->spans[d->verified_count];
        if (found.length < wanted->length) {
            found.offset = wanted->offset;
            static_job_extend(s->job, found, at_most(wanted->length - found.length, VERIFY_STEP));
            return await_job(r, s, VERIFYING);
        }
        if (found.checksum != wanted->checksum)
            return fail(r, "it was overwritten during the download; replace files by renaming");
        found = (struct static_file_span){0};
    }
    write_bytes(r, s, d->ahead);
    drop_ahead(r, s, d->ahead.len);
    return PROXY_NEXT;
}

enum proxy_action static_download_resume(struct proxy_request *r, struct static_response *s)
{
    struct static_download *d = s->download;
    const enum state state = d->state;
    const bool timer_fired = r->timer_fired && s->reader == NULL;
    struct static_file_span found;
    if (state == SENDING) {
        if (timer_fired && d->ahead.len > 0)
            end_lease(r, s);
        return PROXY_NEXT;
    }
    if (static_job_is_busy(s->job))
        return timer_fired ? fail_to_read(r, ETIMEDOUT) : PROXY_SUSPEND;
    clear_timer(r, s);
    d->state = SENDING;
    if (state == READING)
        return finish_read(r, s);
    const int error = static_job_span(s->job, &found);
    return error != 0 ? fail_to_read(r, error) : verify(r, s, found);
}

/* --- copying --- */

/* Returns the span that ends at offset. */
static struct static_file_span *span_at(struct static_download *d, uint64_t offset)
{
    const struct static_file_span *last = &d->spans[d->span_count - 1];
    if (d->span_count == 1 || last->offset + last->length != offset)
        d->spans[d->span_count++].offset = offset;
    return &d->spans[d->span_count - 1];
}

/* Records the part's next bytes, which were just read. Those of an unchanged file need no checksum
 * once that of the whole file is known. */
static void record_copy(void *response, struct str data)
{
    const struct static_response *s = response;
    struct static_download *d = s->download;
    struct static_file *f = s->file;
    if (d->is_whole && d->span_count == 1 && f->whole.length > 0 &&
        !static_file_may_be_written(f)) {
        d->spans[0] = f->whole;
        return;
    }
    struct static_file_span *span = span_at(d, s->parts->offset);
    span->checksum = crc64_add(span->checksum, data);
    span->length += data.len;
    if (span->length == f->size && !static_file_may_be_written(f))
        f->whole = *span;
}

/* Returns the number of bytes sent, which may be 0. It leaves the end of the part, which may have to
 * wait for verify(). */
static size_t transfer(struct proxy_request *r, struct static_response *s)
{
    struct static_response_part *part = s->parts;
    const struct str ahead = s->download->ahead;
    if (static_response_sink(r, s) != NULL || part->length <= STATIC_JOB_CHUNK)
        return 0;
    const struct bulk_transfer_source from = {.fd = s->file->fd,
                                              .offset = part->offset,
                                              .data = ahead.len > 0 ? ahead.p : NULL,
                                              .on_copy = record_copy,
                                              .arg = s};
    const uint64_t max = part->length - STATIC_JOB_CHUNK / 2;
    const size_t sent =
        exchange_transfer(r->down, &from, ahead.len > 0 ? at_most(max, ahead.len) : max);
    static_response_advance(part, sent);
    return sent;
}

/* Returns the next bytes of the part, or none if they are not in memory. */
static struct str next_bytes(const struct proxy_request *r, const struct static_response *s)
{
    const struct str ahead = s->download->ahead;
    char *chunk = static_worker_of(r->proxy)->chunk;
    const size_t max =
        s->reader != NULL ? at_most(r->attempt.credit, STATIC_JOB_CHUNK) : STATIC_JOB_CHUNK;
    if (ahead.len > 0)
        return str_slice(ahead, 0, at_most(ahead.len, max));
    const size_t n = at_most(s->parts->length, max);
    return (struct str){chunk, static_file_read_cached(s->file->fd, s->parts->offset, chunk, n)};
}

static enum proxy_action copy(struct proxy_request *r, struct static_response *s)
{
    struct static_download *d = s->download;
    d->has_copied = true;
    size_t sent = transfer(r, s);
    if (sent == 0) {
        const struct str data = next_bytes(r, s);
        const bool must_wait = needs_verifying(s, data.len);
        /* Bytes cannot wait in the worker's shared chunk. */
        if (data.len == 0 || (must_wait && d->ahead.len == 0))
            return start_read(r, s);
        record_copy(s, data);
        if (must_wait)
            return verify(r, s, (struct static_file_span){0});
        write_bytes(r, s, data);
        sent = data.len;
    }
    s->file->bytes_read += sent;
    if (d->ahead.len > 0)
        drop_ahead(r, s, sent);
    return PROXY_NEXT;
}

/* --- without copying --- */

static void send_snapshot(struct proxy_request *r, struct static_response *s)
{
    const struct static_file *f = s->file;
    struct str rest = {f->snapshot->data + s->parts->offset, (size_t)s->parts->length};
    const size_t sent = proxy_policy_send_file(r, f->snapshot, rest);
    s->download->spans[0] = f->whole;
    static_response_advance(s->parts, sent);
    rest = str_skip(rest, sent);
    rest.len = at_most(rest.len, at_most(exchange_send_space(r->down), STATIC_JOB_CHUNK));
    if (rest.len > 0)
        write_bytes(r, s, rest);
}

/* It waits for the disk. A full socket causes an event only if over half of the exchange's buffer is
 * used, so that much is copied. */
static enum proxy_action send_file(struct proxy_request *r, struct static_response *s)
{
    struct static_response_part *part = s->parts;
    const size_t wanted = at_most(part->length, SENDFILE_STEP);
    const size_t sent = exchange_send_file(r->down, s->file->fd, part->offset, wanted);
    static_response_advance(part, sent);
    if (sent == wanted)
        return PROXY_NEXT;
    char *chunk = static_worker_of(r->proxy)->chunk;
    const size_t space = exchange_send_space(r->down);
    const size_t n = at_most(part->length, at_most(space / 2 + 1, STATIC_JOB_CHUNK));
    const int error = static_file_read(s->file->fd, part->offset, chunk, n);
    if (error != 0)
        return fail_to_read(r, error);
    write_bytes(r, s, (struct str){chunk, n});
    return part->length > 0 && 2 * exchange_send_space(r->down) < space ? PROXY_SUSPEND
                                                                        : PROXY_NEXT;
}

enum proxy_action static_download_step(struct proxy_request *r, struct static_response *s)
{
    if (s->reader != NULL)
        return copy(r, s);
    if (s->config->uses_sendfile && exchange_takes_files(r->down) && r->filters == NULL &&
        r->grpc.kind == GRPC_NONE)
        return send_file(r, s);
    /* Only copy() verifies, so a download that has copied bytes must end there. */
    if (s->file->snapshot == NULL || s->download->has_copied)
        return copy(r, s);
    send_snapshot(r, s);
    return PROXY_NEXT;
}
