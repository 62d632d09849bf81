#include "process/sandbox/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/syscall_probe.h"
#include "process/sandbox/file_rules.h"
#include "process/sandbox/syscall_filter.h"

/* The test suite proves the list of system calls only on x86-64. LeakSanitizer needs ptrace(). */
#if !defined(__x86_64__) || defined(__SANITIZE_ADDRESS__)
#    define ON_BY_DEFAULT false
#elif defined(__has_feature)
#    define ON_BY_DEFAULT (!__has_feature(address_sanitizer))
#else
#    define ON_BY_DEFAULT true
#endif

struct layer {
    const char *name;
    const char *loss; /* what workers can do without it */
    bool (*probe)(void);
    bool (*apply)(const struct config *c, const struct sandbox_profile *p);
};

/* The filter is last, because it forbids Landlock's calls. */
static const struct layer LAYERS[] = {
    {"Landlock", "open all files of the server's user", file_rules_probe, file_rules_apply},
    {"seccomp", "make all system calls", syscall_filter_probe, syscall_filter_apply},
};

static enum err_code fail_required(const struct layer *layer, struct err *e)
{
    return err_set(e, ERR_UNAVAILABLE,
                   "sandbox.mode is require, but the kernel lacks %s or a system call filter "
                   "blocks it",
                   layer->name);
}

bool sandbox_is_enabled(const struct config *c)
{
    if (c->sandbox.mode == CONFIG_SANDBOX_AUTO)
        return ON_BY_DEFAULT;
    return c->sandbox.mode != CONFIG_SANDBOX_OFF;
}

static void warn_without_mincore(void)
{
    static bool warned;
    if (warned || syscall_probe_has_mincore())
        return;
    warned = true;
    log_warn("sandbox", "a system call filter blocks mincore: limits.module_heap_mb also counts "
                        "a worker's other memory; allow the call, and restart");
}

enum err_code sandbox_check(const struct config *c, struct err *e)
{
    static bool warned[ARRAY_LEN(LAYERS)];
    warn_without_mincore();
    for (size_t i = 0; sandbox_is_enabled(c) && i < ARRAY_LEN(LAYERS); i++) {
        if (syscall_probe_passes(LAYERS[i].probe))
            continue;
        if (c->sandbox.mode == CONFIG_SANDBOX_REQUIRE)
            return fail_required(&LAYERS[i], e);
        if (!warned[i]) {
            log_warn("sandbox",
                     "the kernel lacks %s or a system call filter blocks it: workers can %s",
                     LAYERS[i].name, LAYERS[i].loss);
        }
        warned[i] = true;
    }
    return ERR_OK;
}

/* Tries the file, because many settings can open its directory, such as $SSL_CERT_FILE. */
static enum err_code check_token(const struct config *c, struct err *e)
{
    const int fd =
        c->kubernetes.enabled ? open(c->kubernetes.token_file, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return ERR_OK;
    (void)close(fd);
    return err_set(e, ERR_FORBIDDEN,
                   "the sandbox does not protect kubernetes.token_file: keep %s out of /etc, /usr, "
                   "sandbox.read_paths and the directory of $SSL_CERT_FILE",
                   c->kubernetes.token_file);
}

enum err_code sandbox_enter(const struct config *c, const struct sandbox_profile *p, struct err *e)
{
    (void)syscall_probe_has_mincore();
    for (size_t i = 0; sandbox_is_enabled(c) && i < ARRAY_LEN(LAYERS); i++) {
        const struct layer *layer = &LAYERS[i];
        if (!syscall_probe_passes(layer->probe)) {
            if (c->sandbox.mode == CONFIG_SANDBOX_REQUIRE)
                return fail_required(layer, e);
        } else if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 || !layer->apply(c, p)) {
            return err_set(e, ERR_INTERNAL, "cannot enter the sandbox (sandbox.mode): %s: %s",
                           layer->name, strerrordesc_np(errno));
        } else if (layer->apply == file_rules_apply && check_token(c, e) != ERR_OK) {
            return ERR_FORBIDDEN;
        }
    }
    return ERR_OK;
}
