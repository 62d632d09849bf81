#include "programs/runtime/server_mode.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/model/model.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "process/sandbox/sandbox.h"
#include "programs/runtime/compiler_client.h"

enum { KEY_MAX = 4096, PART_SIZE = 64 * 1024, RESULT_MAX = 16 * 1024 * 1024 };

bool server_mode_is_on(void)
{
    return getenv("DGATE_SANDBOX_DIR") != NULL;
}

enum err_code server_mode_enter(const struct config *c, struct err *e)
{
    const char *dir = getenv("DGATE_SANDBOX_DIR");
    pid_t children[COMPILER_CLIENT_RESERVED];
    if (dir == NULL || !sandbox_is_enabled(c))
        return ERR_OK;
    const enum err_code code = compiler_client_reserve(c, children, e);
    if (code != ERR_OK)
        return code;
    const struct sandbox_profile profile = {.network = true,
                                            .read_dir = dir,
                                            .children = children,
                                            .child_count = COMPILER_CLIENT_RESERVED};
    return sandbox_enter(c, &profile, e);
}

const char *server_mode_namespace(void)
{
    const char *ns = server_mode_is_on() ? getenv("DGATE_SANDBOX_NAMESPACE") : NULL;
    return ns != NULL ? ns : "default";
}

bool server_mode_has_documents(void)
{
    return server_mode_is_on() && getenv("DGATE_SANDBOX_NAMESPACE") != NULL;
}

/* Returns the size of the response, or less than 1. */
static ssize_t call(struct str request, char response[PART_SIZE + 1])
{
    ssize_t n = 0;
    if (send(STDIN_FILENO, request.p, request.len, MSG_NOSIGNAL) < 0)
        return -1;
    do {
        n = recv(STDIN_FILENO, response, PART_SIZE + 1, 0);
    } while (n < 0 && errno == EINTR);
    return n;
}

/* Appends the result, or the text of the error. */
static enum err_code ask(struct str request, struct buf *out)
{
    char *response = mem_alloc(PART_SIZE + 1);
    enum err_code code = ERR_OK;
    for (ssize_t n = PART_SIZE + 1; code == ERR_OK && n == PART_SIZE + 1; request = STR("m")) {
        n = call(request, response);
        code = n > 0 ? (enum err_code)response[0] : ERR_UNAVAILABLE;
        if (n > 0 && !buf_add(out, (struct str){response + 1, (size_t)n - 1}))
            code = ERR_NOT_FOUND;
    }
    free(response);
    return code;
}

enum err_code server_mode_read_resource(void *user, const struct model_ref *ref, struct buf *out)
{
    struct buf key;
    (void)user;
    buf_init(&key, KEY_MAX);
    const enum err_code code =
        buf_add(&key, STR("r")) && model_key(&key, ref) ? ask(buf_str(&key), out) : ERR_NOT_FOUND;
    buf_finish(&key);
    return code;
}

json_t *server_mode_read_documents(json_t *query, struct err *e)
{
    struct buf request;
    struct buf out;
    buf_init(&request, KEY_MAX);
    buf_init(&out, RESULT_MAX);
    const bool fits = buf_add(&request, STR("d")) && json_text_write(&request, query);
    const enum err_code code = fits ? ask(buf_str(&request), &out) : ERR_INVALID;
    json_t *result = code == ERR_OK ? json_text_parse(buf_str(&out), e) : NULL;
    const struct str text = out.len > 0 ? buf_str(&out) : STR("the store cannot be read");
    if (!fits)
        (void)err_set(e, code, "the collection name or the id is too long");
    else if (code != ERR_OK)
        (void)err_set(e, code, "%.*s", STR_ARG(text));
    buf_finish(&out);
    buf_finish(&request);
    json_decref(query);
    return result;
}

void server_mode_note_empty_storage(void)
{
    static bool is_noted;
    if (!is_noted && server_mode_has_documents())
        (void)fputs("note: storage is the test request's own, and starts empty\n", stderr);
    is_noted = true;
}

void server_mode_note_withheld(const char *secret)
{
    static const char why[] = "test requests get no stored secrets";
    if (!server_mode_is_on())
        return;
    if (secret != NULL)
        (void)fprintf(stderr, "note: secret %s is withheld: %s\n", secret, why);
    else
        (void)fprintf(stderr, "note: secrets are withheld from env: %s\n", why);
}
