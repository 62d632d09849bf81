#include "programs/runtime/server_mode.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/model/model.h"
#include "core/base/mem.h"
#include "process/sandbox/sandbox.h"
#include "programs/runtime/compiler_client.h"

enum { KEY_MAX = 4096, RESPONSE_SIZE = 256 * 1024 };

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

static enum err_code query(struct str key, struct buf *out)
{
    if (send(STDIN_FILENO, key.p, key.len, MSG_NOSIGNAL) < 0)
        return ERR_UNAVAILABLE;
    char *response = mem_alloc(RESPONSE_SIZE);
    ssize_t n = 0;
    do {
        n = recv(STDIN_FILENO, response, RESPONSE_SIZE, 0);
    } while (n < 0 && errno == EINTR);
    enum err_code code = n > 0 ? (enum err_code)response[0] : ERR_UNAVAILABLE;
    if (code == ERR_OK && !buf_add(out, (struct str){response + 1, (size_t)n - 1}))
        code = ERR_NOT_FOUND;
    free(response);
    return code;
}

enum err_code server_mode_read_resource(void *user, const struct model_ref *ref, struct buf *out)
{
    struct buf key;
    (void)user;
    buf_init(&key, KEY_MAX);
    const enum err_code code = model_key(&key, ref) ? query(buf_str(&key), out) : ERR_NOT_FOUND;
    buf_finish(&key);
    return code;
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
