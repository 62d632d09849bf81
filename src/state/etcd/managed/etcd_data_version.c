/* The database is a bbolt file (https://github.com/etcd-io/bbolt), a B+tree of buckets in the
 * machine's byte order. The version is the key "clusterVersion" of the bucket "cluster". */
#include "state/etcd/managed/etcd_data_version.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/file.h"
#include "state/etcd/etcd_binary.h"

#define MAGIC UINT32_C(0xED0CDAED)

/* Offsets and sizes. */
enum page { PAGE_FLAGS = 8, PAGE_COUNT = 10, PAGE_HEADER = 16, ELEMENT_SIZE = 16 };
enum meta { META_MAGIC = 16, META_PAGE_SIZE = 24, META_ROOT = 32, META_TRANSACTION = 64 };
enum branch { BRANCH_POSITION = 0, BRANCH_KEY_SIZE = 4, BRANCH_PAGE = 8 };
enum leaf { LEAF_POSITION = 4, LEAF_KEY_SIZE = 8, LEAF_VALUE_SIZE = 12 };
enum { IS_BRANCH = 1, IS_LEAF = 2, BUCKET_HEADER = 16, DEPTH_MAX = 8, VERSION_SIZE = 32 };

struct database {
    struct str bytes;
    uint64_t page_size;
};

/* These return nothing or 0 beyond the end of s. */
static struct str from(struct str s, uint64_t at)
{
    return at < s.len ? str_skip(s, (size_t)at) : STR("");
}

static struct str part(struct str s, uint64_t at, uint64_t len)
{
    s = from(s, at);
    return len <= s.len ? str_slice(s, 0, (size_t)len) : STR("");
}

static uint64_t number(struct str s, uint64_t at, size_t size)
{
    union {
        uint16_t u16;
        uint32_t u32;
        uint64_t u64;
    } n = {.u64 = 0};
    s = part(s, at, size);
    memcpy(&n, s.p, s.len);
    return size == 2 ? n.u16 : size == 4 ? n.u32 : n.u64;
}

static struct str page_at(const struct database *d, uint64_t id)
{
    return id <= UINT32_MAX ? from(d->bytes, id * d->page_size) : STR("");
}

static struct str element_at(struct str page, uint64_t i)
{
    return from(page, PAGE_HEADER + i * ELEMENT_SIZE);
}

/* Returns the last child whose first key is not after key. */
static struct str find_child(const struct database *d, struct str page, struct str key)
{
    struct str child = STR("");
    for (uint64_t i = 0; i < number(page, PAGE_COUNT, 2); i++) {
        const struct str e = element_at(page, i);
        if (str_cmp(part(e, number(e, BRANCH_POSITION, 4), number(e, BRANCH_KEY_SIZE, 4)), key) > 0)
            break;
        child = page_at(d, number(e, BRANCH_PAGE, 8));
    }
    return child;
}

static struct str find(const struct database *d, struct str page, struct str key)
{
    for (int depth = 0; depth < DEPTH_MAX && number(page, PAGE_FLAGS, 2) == IS_BRANCH; depth++)
        page = find_child(d, page, key);
    const uint64_t count = number(page, PAGE_FLAGS, 2) == IS_LEAF ? number(page, PAGE_COUNT, 2) : 0;
    for (uint64_t i = 0; i < count; i++) {
        const struct str e = element_at(page, i);
        const uint64_t at = number(e, LEAF_POSITION, 4);
        if (str_eq(part(e, at, number(e, LEAF_KEY_SIZE, 4)), key))
            return part(e, at + key.len, number(e, LEAF_VALUE_SIZE, 4));
    }
    return STR("");
}

unsigned etcd_data_version_parse(struct str database)
{
    const struct database d = {database, number(database, META_PAGE_SIZE, 4)};
    const struct str second = page_at(&d, 1);
    const bool is_second =
        number(second, META_TRANSACTION, 8) > number(database, META_TRANSACTION, 8);
    const struct str meta = is_second ? second : database;
    if (number(meta, META_MAGIC, 4) != MAGIC)
        return 0;
    const struct str bucket = find(&d, page_at(&d, number(meta, META_ROOT, 8)), STR("cluster"));
    const uint64_t root = number(bucket, 0, 8); /* 0: the bucket's page is inline */
    const struct str value = find(&d, root != 0 ? page_at(&d, root) : from(bucket, BUCKET_HEADER),
                                  STR("clusterVersion"));
    char text[VERSION_SIZE] = "";
    struct etcd_binary version = {0};
    memcpy(text, value.p, value.len < sizeof(text) ? value.len : 0);
    return etcd_binary_parse_version(text, &version) ? version.minor : 0;
}

enum err_code etcd_data_version_check(const struct etcd_binary *binary, const char *dir,
                                      struct err *e)
{
    char path[PATH_MAX];
    struct stat file;
    const int fd =
        file_join(path, dir, "data/member/snap/db") ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return ERR_OK;
    const size_t size = fstat(fd, &file) == 0 ? (size_t)file.st_size : 0;
    void *bytes = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    (void)close(fd);
    if (bytes == MAP_FAILED)
        return ERR_OK;
    const unsigned minor = etcd_data_version_parse((struct str){bytes, size});
    (void)munmap(bytes, size);
    /* A new cluster has version 3.0 until all its members have reported theirs. */
    return minor > 0 ? etcd_binary_check_cluster(binary, minor, e) : ERR_OK;
}
