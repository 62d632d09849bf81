#include "state/etcd/etcd_binary.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/child_run.h"
#include "core/base/container.h"
#include "core/base/mem.h"

enum {
    DECIMAL = 10,
    OUTPUT_MAX = 1024,
    TIMEOUT_MS = 10000,
    MAJOR = 3,
    MINOR_MIN = 4,
    GOOD_MINOR = 5,
    GOOD_PATCH = 26
};

/* Returns the first match in PATH, or NULL. */
static char *search(const char *name)
{
    const char *dirs = getenv("PATH");
    struct buf path;
    char *found = NULL;
    buf_init(&path, PATH_MAX);
    while (found == NULL && dirs != NULL && *dirs != '\0') {
        const size_t len = strcspn(dirs, ":");
        buf_clear(&path);
        if (len > 0 && buf_add(&path, (struct str){dirs, len}) && buf_addf(&path, "/%s", name) &&
            access(buf_cstr(&path), X_OK) == 0)
            found = buf_take(&path, NULL);
        dirs += len + (dirs[len] == ':');
    }
    buf_finish(&path);
    return found;
}

static enum err_code ask_version(const char *path, struct buf *text, struct err *e)
{
    struct buf dropped = {0};
    const int error =
        child_run(&(struct child_run){.program = path,
                                      .args = (const char *[]){"etcd", "--version", NULL},
                                      .env = etcd_binary_environment(),
                                      .output = text,
                                      .errors = &dropped,
                                      .timeout_ms = TIMEOUT_MS});
    buf_finish(&dropped);
    if (error != 0 && error != ECHILD) /* only the output counts */
        return err_set(e, ERR_INVALID, "cannot start %s: %s", path, strerror(error));
    return ERR_OK;
}

bool etcd_binary_parse_version(const char *text, struct etcd_binary *p)
{
    unsigned *const parts[] = {&p->major, &p->minor, &p->patch};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        char *end = NULL;
        *parts[i] = (unsigned)strtoul(text, &end, DECIMAL);
        if (end == text || (i + 1 < ARRAY_LEN(parts) && *end != '.'))
            return false;
        text = end + 1;
    }
    return true;
}

char *etcd_binary_locate(const char *path)
{
    return path[0] != '\0' ? mem_strdup(path) : search("etcd");
}

enum err_code etcd_binary_find(const char *path, struct etcd_binary *ret, struct err *e)
{
    static const char begin[] = "etcd Version: ";
    struct buf text;
    struct etcd_binary p = {.path = etcd_binary_locate(path)};
    if (p.path == NULL) {
        return err_set(
            e, ERR_NOT_FOUND,
            "a cluster needs etcd, which is not in PATH: install it (see \"Install etcd\" "
            "in the manual), or set its path in cluster.etcd");
    }
    buf_init(&text, OUTPUT_MAX);
    enum err_code code = ask_version(p.path, &text, e);
    const char *version = strstr(buf_cstr(&text), begin);
    if (code == ERR_OK &&
        (version == NULL || !etcd_binary_parse_version(version + sizeof(begin) - 1, &p)))
        code = err_set(e, ERR_INVALID, "%s does not report an etcd version", p.path);
    if (code == ERR_OK && (p.major != MAJOR || p.minor < MINOR_MIN))
        code = err_set(e, ERR_INVALID, "%s is etcd %u.%u.%u, but 3.5.26 or a later 3.x is required",
                       p.path, p.major, p.minor, p.patch);
    buf_finish(&text);
    if (code == ERR_OK)
        *ret = p;
    else
        etcd_binary_finish(&p);
    return code;
}

void etcd_binary_finish(struct etcd_binary *p)
{
    free(p->path);
    p->path = NULL;
}

bool etcd_binary_at_least(const struct etcd_binary *p, unsigned minor, unsigned patch)
{
    return p->minor > minor || (p->minor == minor && p->patch >= patch);
}

/* A member that is two minor versions ahead makes the others crash. */
enum err_code etcd_binary_check_cluster(const struct etcd_binary *p, unsigned cluster_minor,
                                        struct err *e)
{
    if (p->minor > cluster_minor + 1) {
        return err_set(e, ERR_CONFLICT,
                       "etcd %u.%u.%u skips a minor version: the cluster runs 3.%u; upgrade all "
                       "nodes to 3.%u first (cluster.etcd)",
                       p->major, p->minor, p->patch, cluster_minor, cluster_minor + 1);
    }
    if (p->minor < cluster_minor) {
        return err_set(e, ERR_CONFLICT,
                       "etcd %u.%u.%u is too old: the cluster runs 3.%u; install that version "
                       "(cluster.etcd)",
                       p->major, p->minor, p->patch, cluster_minor);
    }
    return ERR_OK;
}

char *const *etcd_binary_environment(void)
{
    static char *kept[3];
    size_t n = 0;
    for (char **one = environ; *one != NULL && n == 0; one++)
        if (str_starts(str_of(*one), STR("PATH=")))
            kept[n++] = *one;
#ifdef __aarch64__
    static char architecture[] = "ETCD_UNSUPPORTED_ARCH=arm64"; /* etcd 3.4 exits without it */
    kept[n++] = architecture;
#endif
    kept[n] = NULL;
    return kept;
}

const char *etcd_binary_problem(const struct etcd_binary *p)
{
    if (etcd_binary_at_least(p, GOOD_MINOR, GOOD_PATCH))
        return NULL;
    return p->minor < GOOD_MINOR
               ? "defragmentation can corrupt its data and is disabled: use 3.5.26 or later"
               : "it has known bugs: use 3.5.26 or later";
}
