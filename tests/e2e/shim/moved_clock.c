/* A shim before libc whose wall clock a test moves while the program runs. The file
 * DGATE_SHIM_CLOCK has the offset in seconds, as a 32-bit integer in the machine's byte order. With
 * DGATE_SHIM_SUSPEND, the boot clock moves too, as if the machine had been suspended.
 *
 * cc -shared -fPIC moved_clock.c -o moved_clock.so -ldl
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile int32_t *offset;
static int moves_boot_clock;

__attribute__((constructor)) static void map_offset(void)
{
    const char *path = getenv("DGATE_SHIM_CLOCK");
    const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    const void *p = mmap(NULL, sizeof(*offset), PROT_READ, MAP_SHARED, fd, 0);
    offset = p != MAP_FAILED ? p : NULL;
    moves_boot_clock = getenv("DGATE_SHIM_SUSPEND") != NULL;
    (void)close(fd);
}

__attribute__((visibility("default"))) int clock_gettime(clockid_t id, struct timespec *ret)
{
    static int (*real)(clockid_t, struct timespec *);
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
    const int rc = real(id, ret);
    if (rc == 0 && offset != NULL &&
        (id == CLOCK_REALTIME || (id == CLOCK_BOOTTIME && moves_boot_clock)))
        ret->tv_sec += *offset;
    return rc;
}
