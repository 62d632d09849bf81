/* "dgate docker": dgate-runtime runs js/tool/docker, and this process does its I/O. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/credentials.h"
#include "programs/cli/docker/docker_calls.h"
#include "programs/cli/docker/docker_client.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum { RESULT_MAX = 256 << 20 };

static const struct usage USAGE = {
    .program = "dgate docker",
    .synopsis = "[OPTION]...",
    .summary = "route to Docker containers by their labels",
    .text = "Watches the engine in $DOCKER_HOST, by default unix:///var/run/docker.sock, and keeps "
            "the routes of its containers in one namespace, by default docker. Containers opt in "
            "with the label dgate.site or traefik.enable. It needs an editor's token, or a global "
            "admin's credentials to issue one, and runs until it is stopped.",
};

/* Each change is atomic, so there is nothing to finish. As PID 1, the process needs a handler. */
static void on_stop(int number)
{
    (void)number;
    _exit(EXIT_STATUS_OK);
}

static bool respond(struct docker_calls *c, struct str line, int fd)
{
    struct buf text;
    json_t *call = json_text_parse(line, NULL);
    json_t *result = docker_calls_execute(c, call);
    buf_init(&text, RESULT_MAX);
    const bool is_sent = json_text_write(&text, result) && dprintf(fd, "%s\n", buf_cstr(&text)) > 0;
    buf_finish(&text);
    json_decref(result);
    json_decref(call);
    return is_sent;
}

/* Returns only after a failure. */
static void serve(struct docker_calls *c)
{
    const char *args[] = {NULL, "--docker", NULL};
    int ends[2];
    char *line = NULL;
    size_t size = 0;
    ssize_t len = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        diag_error("cannot start %s: %s", SIBLING_RUNTIME, strerror(errno));
        return;
    }
    const pid_t child = sibling_start(SIBLING_RUNTIME, args, ends[1], ends[1]);
    (void)close(ends[1]);
    (void)signal(SIGTERM, on_stop);
    (void)signal(SIGINT, on_stop);
    FILE *calls = fdopen(ends[0], "r");
    if (calls == NULL)
        abort(); /* out of memory */
    while ((len = getline(&line, &size, calls)) > 0) {
        if (docker_client_is_cut_off(c->docker)) {
            diag_error("Docker has deleted the mounted socket; restart this container");
            break;
        }
        if (!respond(c, (struct str){line, (size_t)len}, ends[0]))
            break;
    }
    free(line);
    (void)fclose(calls);
    (void)sibling_wait(SIBLING_RUNTIME, child);
}

static enum exit_status open_docker(struct docker_client **ret)
{
    const char *host = getenv("DOCKER_HOST");
    if (str_of(getenv("DOCKER_TLS_VERIFY")).len > 0)
        return diag_usage("$DOCKER_TLS_VERIFY is not supported; use the socket or a socket proxy");
    *ret = docker_client_create(str_of(host).len > 0 ? host : "unix:///var/run/docker.sock");
    return *ret != NULL ? EXIT_STATUS_OK
                        : diag_usage("$DOCKER_HOST must be unix://PATH or tcp://HOST:PORT");
}

static enum exit_status provide(struct command_call *call)
{
    struct docker_calls c = {.given = &call->target};
    enum exit_status status = open_docker(&c.docker);
    if (status == EXIT_STATUS_OK)
        status = command_connect(call, true);
    if (status == EXIT_STATUS_OK)
        status = credentials_prepare(&call->target, c.given->url);
    if (status == EXIT_STATUS_OK) {
        c.own = (struct target){.url = mem_strdup(c.given->url),
                                .follow = c.given->follow,
                                .plain_http = c.given->plain_http};
        c.given_client = call->client;
        c.own_client = client_create(&c.own, call->globals->verbose);
        serve(&c);
        status = EXIT_STATUS_FAILED;
    }
    client_destroy(c.own_client);
    target_finish(&c.own);
    docker_client_destroy(c.docker);
    return status;
}

const struct command docker_command = {.usage = &USAGE, .run = provide};
