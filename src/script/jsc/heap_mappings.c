#include "script/jsc/heap_mappings.h"

#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/syscall_probe.h"

/* Adjacent ranges merge, so a heap of gigabytes has a few dozen. */
enum { RANGES_MAX = 4096, BATCH_PAGES = 16384 };

struct range {
    uintptr_t start;
    uintptr_t end;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct range ranges[RANGES_MAX];
static size_t count;
static bool has_overflowed;

static size_t page_size(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

static struct range range_of(const void *at, size_t size)
{
    const size_t page = page_size();
    return (struct range){(uintptr_t)at, (uintptr_t)at + ((size + page - 1) / page * page)};
}

static void append(struct range r)
{
    if (r.start >= r.end)
        return;
    if (count < RANGES_MAX)
        ranges[count++] = r;
    else
        has_overflowed = true;
}

void heap_mappings_add(const void *at, size_t size)
{
    struct range added = range_of(at, size);
    (void)pthread_mutex_lock(&lock);
    for (size_t i = count; i-- > 0;) {
        const struct range r = ranges[i];
        if (r.end < added.start || r.start > added.end)
            continue;
        added.start = r.start < added.start ? r.start : added.start;
        added.end = r.end > added.end ? r.end : added.end;
        ranges[i] = ranges[--count];
    }
    append(added);
    (void)pthread_mutex_unlock(&lock);
}

void heap_mappings_remove(const void *at, size_t size)
{
    const struct range removed = range_of(at, size);
    (void)pthread_mutex_lock(&lock);
    for (size_t i = count; i-- > 0;) {
        const struct range r = ranges[i];
        if (r.end <= removed.start || r.start >= removed.end)
            continue;
        ranges[i] = ranges[--count];
        append((struct range){r.start, removed.start});
        append((struct range){removed.end, r.end});
    }
    (void)pthread_mutex_unlock(&lock);
}

bool heap_mappings_contain(const void *p)
{
    bool found = false;
    (void)pthread_mutex_lock(&lock);
    for (size_t i = 0; i < count && !found; i++)
        found = (uintptr_t)p >= ranges[i].start && (uintptr_t)p < ranges[i].end;
    (void)pthread_mutex_unlock(&lock);
    return found;
}

/* Adds the resident pages among n at that address to sum. */
static bool count_batch(uintptr_t at, size_t n, size_t *sum)
{
    static const uint64_t low_bits = 0x0101010101010101;
    static const unsigned char absent[BATCH_PAGES];
    static uint64_t states[(BATCH_PAGES / sizeof(uint64_t)) + 1]; /* a byte per page */
    states[n / sizeof(uint64_t)] = 0;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): it was a pointer */
    if (mincore((void *)at, n * page_size(), (unsigned char *)states) != 0)
        return false;
    if (memcmp(states, absent, n) == 0) /* most of the address space is only reserved */
        return true;
    for (size_t i = 0; i <= n / sizeof(uint64_t); i++)
        *sum += ((states[i] & low_bits) * low_bits) >> 56;
    return true;
}

size_t heap_mappings_resident(void)
{
    if (!syscall_probe_has_mincore())
        return SIZE_MAX;
    const size_t page = page_size();
    size_t pages = 0;
    (void)pthread_mutex_lock(&lock);
    bool is_known = !has_overflowed;
    for (size_t i = 0; i < count; i++) {
        for (uintptr_t at = ranges[i].start; is_known && at < ranges[i].end;
             at += BATCH_PAGES * page) {
            const size_t left = (ranges[i].end - at) / page;
            is_known = count_batch(at, left < BATCH_PAGES ? left : BATCH_PAGES, &pages);
        }
    }
    (void)pthread_mutex_unlock(&lock);
    return is_known ? pages * page : SIZE_MAX;
}
