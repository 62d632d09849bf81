/* The files are compressed at build time. They are decompressed for clients that do not accept
 * gzip. */
#include "control/admin/ops/admin_console.h"

#include <openssl/sha.h>
#include <stdlib.h>

#include "control/admin/admin_response.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/content_coding.h"
#include "core/codec/hex.h"
#include "core/codec/http/accept_encoding.h"

enum { DECOMPRESSED_MAX = 4 * 1024 * 1024, ETAG_DIGITS = 32, HEADER_COUNT = 7 };

#define FILES(X)                                                                                   \
    X("", "text/html; charset=utf-8", console_page)                                                \
    X("app.js", "text/javascript; charset=utf-8", console_app)                                     \
    X("chunk.js", "text/javascript; charset=utf-8", console_chunk)                                 \
    X("pages.js", "text/javascript; charset=utf-8", console_pages)                                 \
    X("app.css", "text/css; charset=utf-8", console_style)                                         \
    X("editor.js", "text/javascript; charset=utf-8", console_editor)                               \
    X("plot.js", "text/javascript; charset=utf-8", console_plot)                                   \
    X("icon.svg", "image/svg+xml", console_icon)

#define X(name, type, symbol)                                                                      \
    extern const char js_##symbol[];                                                               \
    extern const char js_##symbol##_end[];
FILES(X)
#undef X

static const struct file {
    const char *name;
    const char *type;
    const char *bytes; /* gzip-compressed */
    const char *end;
} files[] = {
#define X(name, type, symbol) {name, type, js_##symbol, js_##symbol##_end},
    FILES(X)
#undef X
};

/* The files need no login, so their ETags and decompressed copies are computed only once. */
struct admin_console {
    struct prepared {
        char etag[ETAG_DIGITS + 5];
        struct buf decompressed; /* empty until a client does not accept gzip */
    } v[ARRAY_LEN(files)];
};

/* Content Security Policy: only the console's own scripts and styles run, so user content cannot
 * become code. */
#define CSP                                                                                        \
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "                \
    "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "          \
    "require-trusted-types-for 'script'"

static void make_etag(struct str bytes, char ret[ETAG_DIGITS + 5])
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    if (SHA256((const unsigned char *)bytes.p, bytes.len, digest) == NULL)
        abort();
    memcpy(ret, "W/\"", 3); /* weak: the same with and without gzip */
    char *end = hex_encode(ret + 3, (struct str){(const char *)digest, ETAG_DIGITS / 2});
    end[0] = '"';
    end[1] = '\0';
}

static struct str header_value(const struct exchange *x, const char *name)
{
    const struct http_header *f = http_head_find_name(&x->request->headers, str_of(name));
    return f != NULL ? f->value : (struct str){0};
}

static struct prepared *prepare(struct admin *a, const struct file *f, struct str compressed)
{
    if (a->console == NULL)
        a->console = mem_alloc(sizeof(*a->console));
    struct prepared *p = &a->console->v[f - files];
    if (p->etag[0] == '\0') {
        make_etag(compressed, p->etag);
        buf_init(&p->decompressed, DECOMPRESSED_MAX);
    }
    return p;
}

void admin_console_destroy(struct admin_console *c)
{
    for (size_t i = 0; c != NULL && i < ARRAY_LEN(c->v); i++)
        buf_finish(&c->v[i].decompressed);
    free(c);
}

/* A client that does not read holds one send buffer, not a copy of the file. */
static void send_more(struct admin_request *rq)
{
    struct exchange *x = rq->x;
    if (x->reset_done)
        return;
    do { /* at least one byte, so that the exchange reports when it has buffer space again */
        const size_t space = exchange_send_space(x) > 0 ? exchange_send_space(x) : 1;
        const size_t n = space < rq->unsent.len ? space : rq->unsent.len;
        exchange_send_data(x, str_slice(rq->unsent, 0, n));
        rq->unsent = str_skip(rq->unsent, n);
    } while (rq->unsent.len > 0 && exchange_send_space(x) > 0);
    if (rq->unsent.len == 0)
        exchange_send_end(x, NULL);
}

static void on_writable(struct admin_request *rq)
{
    if (rq->unsent.len > 0)
        send_more(rq);
}

static const struct admin_request_hooks hooks = {.on_writable = on_writable};

/* fields must have capacity for two more headers. */
static void send_body(struct admin_request *rq, const struct file *f, struct http_headers fields,
                      struct str body)
{
    fields.v[fields.n++] =
        (struct http_header){STR("Content-Type"), str_of(f->type), HTTP_HEADER_CONTENT_TYPE};
    fields.v[fields.n++] = (struct http_header){STR("Date"), exchange_date(), HTTP_HEADER_DATE};
    const struct http_head head = {.status = 200,
                                   .reason = http_head_reason(200),
                                   .content_length = (int64_t)body.len,
                                   .headers = fields};
    exchange_send_head(rq->x, &head);
    if (str_eq(rq->x->request->method, STR("HEAD"))) {
        exchange_send_end(rq->x, NULL);
        return;
    }
    rq->unsent = body;
    rq->hooks = &hooks;
    send_more(rq);
}

static void send_file(struct admin_request *rq, const struct file *f)
{
    const struct str compressed = {f->bytes, (size_t)(f->end - f->bytes)};
    const bool use_gzip = accept_encoding_quality(&rq->x->request->headers, STR("gzip")) > 0;
    struct prepared *p = prepare(rq->admin, f, compressed);
    struct http_header v[HEADER_COUNT + 2] = {
        {STR("ETag"), str_of(p->etag), HTTP_HEADER_OTHER},
        {STR("Cache-Control"), STR("no-cache"), HTTP_HEADER_OTHER},
        {STR("Vary"), STR("Accept-Encoding"), HTTP_HEADER_OTHER},
        {STR("Content-Security-Policy"), STR(CSP), HTTP_HEADER_OTHER},
        {STR("X-Content-Type-Options"), STR("nosniff"), HTTP_HEADER_OTHER},
        {STR("Referrer-Policy"), STR("no-referrer"), HTTP_HEADER_OTHER},
        {STR("Content-Encoding"), STR("gzip"), HTTP_HEADER_CONTENT_ENCODING},
    };
    struct http_headers extra = {
        .v = v, .n = use_gzip ? HEADER_COUNT : HEADER_COUNT - 1, .cap = ARRAY_LEN(v)};
    if (str_eq(header_value(rq->x, "If-None-Match"), str_of(p->etag))) {
        exchange_respond(rq->x, 304, &extra, str_of(f->type), STR(""));
        return;
    }
    if (!use_gzip && p->decompressed.len == 0) {
        const bool ok =
            content_coding_decode(STR("gzip"), compressed, &p->decompressed) == CONTENT_CODING_DONE;
        assert(ok);
    }
    send_body(rq, f, extra, use_gzip ? compressed : buf_str(&p->decompressed));
}

static void redirect(struct admin_request *rq, const char *location)
{
    struct http_header f = {STR("Location"), str_of(location), HTTP_HEADER_LOCATION};
    struct http_headers extra = {.v = &f, .n = 1, .cap = 1};
    exchange_respond(rq->x, 303, &extra, STR("text/plain; charset=utf-8"),
                     STR("The console is at /ui/.\n"));
}

bool admin_console_serve(struct admin_request *rq, struct str path)
{
    const struct str folder = STR("/ui/");
    const struct str method = rq->x->request->method;
    const bool reading = str_eq(method, STR("GET")) || str_eq(method, STR("HEAD"));
    if (reading && str_eq(path, STR("/")) &&
        str_contains(header_value(rq->x, "Accept"), STR("text/html"))) {
        redirect(rq, "ui/");
        return true;
    }
    if (reading && str_eq(path, STR("/ui"))) {
        redirect(rq, "ui/");
        return true;
    }
    if (!str_starts(path, folder))
        return false;
    if (!reading) {
        admin_response_method_not_allowed(rq, STR("GET, HEAD"));
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (str_eq(str_skip(path, folder.len), str_of(files[i].name))) {
            send_file(rq, &files[i]);
            return true;
        }
    }
    admin_response_error(rq, ADMIN_CODE_ENDPOINT_NOT_FOUND, "the console has no such file");
    return true;
}
