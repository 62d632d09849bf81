#include "programs/runtime/caddy_adapt.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/text_encoding.h"

#define ADVICE                                                                                     \
    "Where Caddy is installed with its plugins, run \"caddy adapt --config Caddyfile > "           \
    "caddy.json\", and import that file"

/* A Caddyfile may also start with a brace, but no quote follows it. */
static bool is_json(struct buf *text)
{
    const char *p = text_encoding_strip_bom(str_of(buf_cstr(text))).p;
    p += strspn(p, " \t\r\n");
    return p[0] == '{' && p[1 + strspn(p + 1, " \t\r\n")] == '"';
}

/* Returns an errno value. */
static int spawn(pid_t *pid, const char *path, int output, int messages)
{
    posix_spawn_file_actions_t files;
    char *config = mem_strdup(path);
    char *const args[] = {(char[]){"caddy"},
                          (char[]){"adapt"},
                          (char[]){"--adapter=caddyfile"},
                          (char[]){"--config"},
                          config,
                          NULL};
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    if (messages >= 0)
        (void)posix_spawn_file_actions_adddup2(&files, messages, STDERR_FILENO);
    const int error = posix_spawnp(pid, args[0], &files, NULL, args, environ);
    (void)posix_spawn_file_actions_destroy(&files);
    free(config);
    return error;
}

/* Prints Caddy's messages, except those on progress and formatting. Closes the descriptor. */
static void relay(int messages)
{
    FILE *file = lseek(messages, 0, SEEK_SET) == 0 ? fdopen(messages, "r") : NULL;
    char *line = NULL;
    size_t size = 0;
    if (file == NULL) {
        (void)close(messages);
        return;
    }
    while (getline(&line, &size, file) > 0) {
        if (strstr(line, "input is not formatted") == NULL &&
            strstr(line, "\"level\":\"info\"") == NULL)
            (void)fputs(line, stderr);
    }
    free(line);
    (void)fclose(file);
}

enum err_code caddy_adapt(const char *path, struct buf *text, struct err *e)
{
    int ends[2];
    pid_t pid = 0;
    int status = 0;
    if (is_json(text))
        return ERR_OK;
    if (strcmp(path, "-") == 0 || str_ends(str_of(path), STR(".json")))
        return err_set(e, ERR_INVALID, "%s: expected Caddy's JSON, in UTF-8. " ADVICE, path);
    if (pipe2(ends, O_CLOEXEC) != 0)
        return err_set(e, ERR_IO, "cannot run caddy: %s", strerror(errno));
    const int messages = memfd_create("caddy", MFD_CLOEXEC);
    const int error = spawn(&pid, path, ends[1], messages);
    (void)close(ends[1]);
    buf_clear(text);
    const enum err_code rc = file_read_fd(ends[0], text, e);
    (void)close(ends[0]);
    while (error == 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (messages >= 0)
        relay(messages);
    if (error != 0)
        return err_set(e, ERR_NOT_FOUND, "cannot run caddy: %s. " ADVICE, strerror(error));
    if (rc == ERR_OK && status != 0)
        return err_set(e, ERR_INVALID, "%s: caddy adapt failed. " ADVICE, path);
    return rc;
}
