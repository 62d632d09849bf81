#include "config/file/reload/reload_socket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/json_file.h"
#include "config/file/reload/server_socket.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

/* UNTIL 0.4: 0.3.0 reads the outcome from a message's first byte. Its own messages have no file, and
 * continue with log lines. */
enum { MESSAGE_MAX = 1 + 64 * 1024 };
static const char OUTCOME_BYTES[] = {[RELOAD_RESULT_LOST] = 'p',
                                     [RELOAD_RESULT_REJECTED] = 'f',
                                     [RELOAD_RESULT_UNCHANGED] = 'u',
                                     [RELOAD_RESULT_RELOADED] = 'r'};

static socklen_t make_address(const char *file, pid_t dev, struct sockaddr_un *ret)
{
    char purpose[16] = "reload";
    char name[SERVER_SOCKET_NAME_SIZE];
    if (dev == RELOAD_SOCKET_PREVIEW)
        (void)snprintf(purpose, sizeof(purpose), "preview");
    else if (dev != 0)
        (void)snprintf(purpose, sizeof(purpose), "dev-%d", (int)dev);
    server_socket_name(purpose, file, name);
    return server_socket_address(name, ret);
}

static int fail(int fd)
{
    const int error = errno;
    if (fd >= 0)
        (void)close(fd);
    errno = error;
    return -1;
}

int reload_socket_listen(const char *file, pid_t dev)
{
    struct sockaddr_un address;
    const socklen_t len = make_address(file, dev, &address);
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (struct sockaddr *)&address, len) == 0 && listen(fd, SOMAXCONN) == 0)
        return fd;
    return fail(fd);
}

int reload_socket_connect(const char *file, pid_t dev)
{
    struct sockaddr_un address;
    const socklen_t len = make_address(file, dev, &address);
    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    return fd >= 0 && connect(fd, (struct sockaddr *)&address, len) == 0 ? fd : fail(fd);
}

void reload_socket_send(int fd, const json_t *response)
{
    char byte = OUTCOME_BYTES[reload_result_outcome_of(response)];
    const int file = json_file_create(response);
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(file))] = {0};
    struct iovec data = {&byte, 1};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    struct cmsghdr *c = CMSG_FIRSTHDR(&message);
    if (file < 0 || c == NULL)
        return;
    *c = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof(file)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(c), &file, sizeof(file));
    (void)sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    (void)close(file);
}

/* UNTIL 0.4 */
static json_t *read_last_release(struct str message)
{
    const size_t outcome =
        str_index((struct str){OUTCOME_BYTES, sizeof(OUTCOME_BYTES)}, message.p[0], 0);
    if (outcome == sizeof(OUTCOME_BYTES))
        return NULL;
    json_t *result = reload_result_collect(-1, (enum reload_result_outcome)outcome);
    for (struct str rest = str_skip(message, 1); rest.len > 0;) {
        const size_t end = str_index(rest, '\n', 0);
        const struct str line = str_slice(rest, 0, end);
        const size_t space = str_index(line, ' ', 0);
        json_t *text = json_text_string(str_skip(line, space < end ? space + 1 : end));
        if (str_starts(line, STR("error: ")))
            json_push(json_object_get(result, "problems"), json_pack("{s:o}", "message", text));
        else
            json_push(json_object_get(result, "warnings"), text);
        if (str_contains(line, STR(" needs a restart: ")) ||
            str_contains(line, STR("the file is not in effect: ")))
            json_push(json_object_get(result, "notInEffect"), json_text_string(line));
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return result;
}

json_t *reload_socket_read(int fd)
{
    int file = -1;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(file))];
    struct iovec data = {mem_alloc(MESSAGE_MAX), MESSAGE_MAX};
    struct msghdr message = {.msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    const ssize_t n = TEMP_FAILURE_RETRY(recvmsg(fd, &message, MSG_CMSG_CLOEXEC));
    const struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    json_t *response = NULL;
    if (c != NULL && c->cmsg_type == SCM_RIGHTS) {
        memcpy(&file, CMSG_DATA(c), sizeof(file));
        response = json_file_read(file);
        (void)close(file);
    } else if (n > 0) {
        response = read_last_release((struct str){data.iov_base, (size_t)n});
    }
    free(data.iov_base);
    return response;
}
