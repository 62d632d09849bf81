#include "state/etcd/managed/etcd_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/ip_address.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/etcd/etcd_binary.h"
#include "state/etcd/managed/etcd_data_version.h"
#include "state/etcd/managed/etcd_output.h"

enum {
    PAUSE_MS = 500,
    PAUSE_MAX_MS = 10000,
    FAILING_PAUSE_MS = 8 * PAUSE_MS, /* after three exits */
    STOP_MS = 1500,
    RESTART_STOP_MS = 200, /* etcd would wait for the watches of other nodes */
    DECIMAL = 10,
    WRAPPER_ARGS = 2, /* arguments before etcd's own */
};

static const char role[] = "dgate-etcd";

/* The last arguments. etcd_force_new.c says why a forced start takes a snapshot at once. */
static const char *const force_new_off[] = {"--snapshot-count=5000", "--force-new-cluster=false"};
static const char *const force_new_on[] = {"--snapshot-count=1", "--force-new-cluster=true"};

struct etcd_process {
    struct etcd_process_options options;
    char *self_path;
    char *dir;
    struct arguments {
        VEC_OF(char *);
    } args;              /* NULL-terminated */
    struct child *child; /* NULL: not running */
    struct etcd_output *output;
    struct timeout timer; /* until the restart, or the SIGKILL */
    uint64_t pause_ms;
    uint64_t started_ms;
    bool restarts; /* restart as soon as it exits */
    void (*stopped)(void *user);
    void *stopped_user;
};

/* --- arguments --- */

static void add(struct etcd_process *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void add(struct etcd_process *p, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    vec_push(&p->args, mem_vprintf(fmt, args));
    va_end(args);
}

/* etcd binds only to IP addresses, so a host name listens on all interfaces. */
static void add_urls(struct etcd_process *p)
{
    const struct etcd_process_options *o = &p->options;
    struct ip_address address;
    const bool is_address = ip_address_parse(str_of(o->host), &address);
    const bool is_v6 = strchr(o->host, ':') != NULL;
    const bool is_local = strcmp(o->host, "localhost") == 0;
    const char *open = is_v6 ? "[" : "";
    const char *close = is_v6 ? "]" : "";
    const char *bound = is_address ? o->host : is_local ? "127.0.0.1" : "0.0.0.0";
    add(p, "--listen-client-urls=https://%s%s%s:%u", open, bound, close, o->client_port);
    add(p, "--listen-peer-urls=https://%s%s%s:%u", open, bound, close, o->peer_port);
    add(p, "--advertise-client-urls=https://%s%s%s:%u", open, o->host, close, o->client_port);
    add(p, "--initial-advertise-peer-urls=https://%s%s%s:%u", open, o->host, close, o->peer_port);
}

static void add_certificates(struct etcd_process *p)
{
    static const char *const ends[] = {"", "peer-"};
    const char *dir = p->options.dir;
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        add(p, "--%sclient-cert-auth", ends[i]);
        add(p, "--%strusted-ca-file=%s/ca.pem", ends[i], dir);
        add(p, "--%scert-file=%s/node.pem", ends[i], dir);
        add(p, "--%skey-file=%s/node.key", ends[i], dir);
    }
}

/* Tested with 3.4, 3.5 and 3.6. Timeouts are short because members are close to each other, few
 * entries stay in memory, and DGate does the compaction itself. */
static void add_settings(struct etcd_process *p)
{
    static const char *const settings[] = {
        "--heartbeat-interval=100",
        "--election-timeout=500",
        "--pre-vote",
        "--quota-backend-bytes=2147483648",
        "--max-request-bytes=1572864",
        "--auto-compaction-retention=0",
        "--enable-grpc-gateway=false",
        "--grpc-keepalive-min-time=500ms",
        "--max-wals=3",
        "--logger=zap",
        "--log-level=warn",
    };
    for (size_t i = 0; i < ARRAY_LEN(settings); i++)
        add(p, "%s", settings[i]);
    if (etcd_binary_at_least(p->options.binary, 6, 0))
        add(p, "--snapshot-catchup-entries=500");
}

static void make_arguments(struct etcd_process *p)
{
    const struct etcd_process_options *o = &p->options;
    add(p, "%s", role);
    add(p, "%d", (int)getpid());
    add(p, "%s", o->binary->path);
    add(p, "--name=%s", o->name);
    add(p, "--data-dir=%s/data", o->dir);
    add(p, "--initial-cluster-token=%s", o->cluster);
    add(p, "--initial-cluster=%s", o->members);
    add(p, "--initial-cluster-state=%s", o->joins ? "existing" : "new");
    add_urls(p);
    add_certificates(p);
    add_settings(p);
    for (size_t i = 0; i < ARRAY_LEN(force_new_off); i++)
        add(p, "%s", force_new_off[i]);
    vec_push(&p->args, NULL);
}

/* --- lifecycle --- */

static void finish(struct etcd_process *p)
{
    for (size_t i = 0; i < p->args.n; i++)
        free(p->args.v[i]);
    vec_finish(&p->args);
    timeout_finish(&p->timer);
    etcd_output_close(p->output);
    free(p->self_path);
    free(p->dir);
    free(p);
}

static void on_exited(void *user, int64_t status, int signum)
{
    struct etcd_process *p = user;
    p->child = NULL;
    if (p->stopped != NULL) {
        void (*stopped)(void *) = p->stopped;
        void *stopped_user = p->stopped_user;
        finish(p);
        stopped(stopped_user);
        return;
    }
    const bool is_removed = etcd_output_is_removed(p->output);
    const bool is_damaged = etcd_output_is_damaged(p->output);
    etcd_output_close(p->output);
    p->output = NULL;
    if (p->restarts) {
        p->restarts = false;
        timeout_set(&p->timer, 0);
        return;
    }
    if (is_removed) {
        p->options.removed(p->options.user);
        return;
    }
    if (is_damaged && p->options.damaged != NULL) {
        p->options.damaged(p->options.user);
        return;
    }
    log_error("cluster", signum != 0 ? "etcd was ended by signal %d" : "etcd ended with status %d",
              signum != 0 ? signum : (int)status);
    if (loop_now_ms(p->options.loop) - p->started_ms > PAUSE_MAX_MS)
        p->pause_ms = PAUSE_MS;
    timeout_set(&p->timer, p->pause_ms);
    p->pause_ms = backoff_next(p->pause_ms, PAUSE_MAX_MS);
}

/* Asks the executable for its version again, because a package upgrade may have replaced it. */
static enum err_code check_version(const struct etcd_process *p, struct err *e)
{
    struct etcd_binary binary = {0};
    enum err_code code = etcd_binary_find(p->args.v[WRAPPER_ARGS], &binary, e);
    if (code == ERR_OK)
        code = etcd_data_version_check(&binary, p->dir, e);
    etcd_binary_finish(&binary);
    return code;
}

static enum err_code spawn(struct etcd_process *p, struct err *e)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return err_set(e, err_from_errno(errno), "cannot create a pipe for etcd: %s",
                       strerror(errno));
    const int fds[] = {-1, ends[1], ends[1]};
    const char *const *args = NULL;
    memcpy(&args, &p->args.v, sizeof(args));
    const struct child_spec spec = {.program = p->self_path,
                                    .args = args,
                                    .fds = fds,
                                    .fd_count = ARRAY_LEN(fds),
                                    .on_exit = on_exited,
                                    .user = p};
    const enum err_code code = child_spawn(p->options.loop, &spec, &p->child, e);
    (void)close(ends[1]);
    if (code != ERR_OK) {
        (void)close(ends[0]);
        return code;
    }
    p->started_ms = loop_now_ms(p->options.loop);
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    p->output = etcd_output_open(p->options.loop, ends[0]);
    return ERR_OK;
}

static void on_timer(struct timeout *t)
{
    struct etcd_process *p = container_of(t, struct etcd_process, timer);
    struct err e = {0};
    if (p->child != NULL) {
        child_signal(p->child, SIGKILL);
    } else if (check_version(p, &e) != ERR_OK || spawn(p, &e) != ERR_OK) {
        log_error("cluster", "%s", e.msg);
        timeout_set(&p->timer, PAUSE_MAX_MS);
    }
}

enum err_code etcd_process_start(const struct etcd_process_options *options,
                                 struct etcd_process **ret, struct err *e)
{
    struct etcd_process *p = mem_alloc(sizeof(*p));
    *p = (struct etcd_process){
        .options = *options, .self_path = mem_strdup(options->self_path), .pause_ms = PAUSE_MS};
    p->dir = mem_strdup(options->dir);
    timeout_init(&p->timer, options->loop, on_timer);
    make_arguments(p);
    enum err_code code = etcd_data_version_check(options->binary, p->dir, e);
    if (code == ERR_OK)
        code = spawn(p, e);
    if (code == ERR_OK)
        *ret = p;
    else
        finish(p);
    return code;
}

static void terminate(struct etcd_process *p)
{
    etcd_output_mute(p->output);
    child_signal(p->child, SIGTERM);
    timeout_set(&p->timer, STOP_MS);
}

void etcd_process_force_new_cluster(struct etcd_process *p, bool force)
{
    char **last = &p->args.v[p->args.n - 1 - ARRAY_LEN(force_new_off)];
    for (size_t i = 0; i < ARRAY_LEN(force_new_off); i++) {
        free(last[i]);
        last[i] = mem_strdup(force ? force_new_on[i] : force_new_off[i]);
    }
    p->restarts = p->child != NULL;
    if (p->restarts)
        terminate(p);
    else
        timeout_set(&p->timer, 0);
}

enum err_code etcd_process_restart(struct etcd_process *p, struct err *e)
{
    const enum err_code code = check_version(p, e);
    if (code != ERR_OK || p->child == NULL || p->restarts)
        return code;
    p->restarts = true;
    terminate(p);
    timeout_set(&p->timer, RESTART_STOP_MS);
    return ERR_OK;
}

bool etcd_process_is_restarting(const struct etcd_process *p)
{
    return p->restarts || p->child == NULL;
}

void etcd_process_stop(struct etcd_process *p, void (*stopped)(void *user), void *user)
{
    p->stopped = stopped;
    p->stopped_user = user;
    if (p->child == NULL) {
        finish(p);
        stopped(user);
        return;
    }
    terminate(p);
}

bool etcd_process_is_failing(const struct etcd_process *p)
{
    return p->pause_ms >= FAILING_PAUSE_MS &&
           (p->child == NULL || loop_now_ms(p->options.loop) - p->started_ms <= PAUSE_MAX_MS);
}

void etcd_process_destroy(struct etcd_process *p)
{
    if (p == NULL)
        return;
    if (p->child != NULL) {
        child_signal(p->child, SIGKILL);
        child_detach(p->child);
    }
    finish(p);
}

bool etcd_process_main(int argc, char **argv)
{
    if (argc <= WRAPPER_ARGS || strcmp(argv[0], role) != 0)
        return false;
    child_die_with_parent((pid_t)strtol(argv[1], NULL, DECIMAL));
    (void)execve(argv[WRAPPER_ARGS], argv + WRAPPER_ARGS, etcd_binary_environment());
    (void)fprintf(stderr, "%s: %s\n", argv[WRAPPER_ARGS], strerror(errno));
    return true;
}
