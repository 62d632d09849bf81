/* Input streams: bodies that JavaScript reads in chunks, through host.streamRead() and
 * host.streamCancel(). A stream belongs to a run and ends with it.
 *
 * A source supplies the bytes. It may push up to its last window, whether or not JavaScript reads,
 * so a stream never buffers more than HOST_STREAM_WINDOW bytes. */
#ifndef SCRIPT_HOST_HOST_STREAM_H
#define SCRIPT_HOST_HOST_STREAM_H

#include "core/base/buf.h"

struct host_stream;
struct script_run;

enum { HOST_STREAM_WINDOW = 64 * 1024 };

/* How JavaScript gets a whole body. JSON is text whose long numbers are marked. */
enum host_stream_form { HOST_STREAM_BYTES, HOST_STREAM_TEXT, HOST_STREAM_JSON };

/* Both may be called while JavaScript runs, and from within host_stream_push(). */
struct host_stream_source {
    /* Sets the total number of bytes that may be pushed from now on, replacing the previous window.
     * The source may push before this returns. */
    void (*set_window)(void *user, size_t window);
    /* The reader cancelled or the run ended. Neither the stream nor user is used afterwards. Not
     * called after host_stream_end(). */
    void (*cancel)(void *user);
    /* Makes the source push the encoded bytes that follow host_stream_encoded(). NULL if it keeps
     * none there. */
    void (*stop_decoding)(void *user);
};

/* Opens a stream with a window of HOST_STREAM_WINDOW bytes. Borrows source. r owns the stream,
 * which is destroyed when it is cancelled, or fully read after host_stream_end(). */
struct host_stream *host_stream_open(struct script_run *r, const struct host_stream_source *source,
                                     void *user);

/* Returns the stream's ID in JavaScript: a number from 1, unique within the run. */
double host_stream_id(const struct host_stream *s);

/* Returns true if a read waits for data. */
bool host_stream_is_awaited(const struct host_stream *s);

/* Returns how many bytes may be pushed now. */
size_t host_stream_window(const struct host_stream *s);

/* Copies at most host_stream_window() bytes into the stream. Enters JavaScript if a read is waiting
 * and no JavaScript is running. That may destroy the stream and its run, which calls the source's
 * cancel(). */
void host_stream_push(struct host_stream *s, struct str data);

/* Returns the buffer in which a source that decodes may keep all its input. A reader can take that
 * in place of the decoded bytes. The first read sets its maximum to 0, which means none. */
struct buf *host_stream_encoded(struct host_stream *s);

/* Moves the buffered data of the stream with that ID, if it exists. Returns false if to is full. */
bool host_stream_move(const struct script_run *r, double id, struct buf *to)
    __attribute__((warn_unused_result));

/* Ends the stream, or fails it if error is set. Buffered data stays readable after a normal end,
 * but not after a failure. The source must not use the stream afterwards. May destroy the run. */
void host_stream_end(struct host_stream *s, const char *error);

/* Like host_stream_end(), but settles a waiting read from the loop. */
void host_stream_end_later(struct host_stream *s, const char *error);

/* Ends an empty stream whose read waits, and bypasses the fair queue. No JavaScript may be running. */
void host_stream_end_now(struct host_stream *s);

#define HOST_STREAM_WRONG_LENGTH "the body stream does not have its declared length"

/* Subtracts a chunk that JavaScript sends from the rest of its body's declared length; negative: it
 * has none. Returns false if the body is too long, or ends too early. */
bool host_stream_count(int64_t *unwritten, size_t len, bool is_end);

#endif
