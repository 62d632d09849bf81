/* Static file lookup: opens a file beneath a root. The functions that block run on threads.
 *
 * No open() follows a symlink below the allowed directory. A path with symlinks is resolved,
 * checked, and then opened segment by segment, so a concurrent change cannot lead outside. */
#ifndef PROXY_POLICIES_STATIC_STATIC_FILE_H
#define PROXY_POLICIES_STATIC_STATIC_FILE_H

#include <limits.h>

#include "core/io/thread_queue.h"
#include "proxy/policies/static/static_private.h"

struct memory_file;

enum {
    STATIC_FILE_MEMORY_MAX = 128 * 1024, /* larger files are streamed */
    STATIC_FILE_INDEX_MAX = 8,
    STATIC_FILE_EXTENSIONS_MAX = 4,
    STATIC_FILE_ENCODINGS_MAX = 3,
};

struct static_file_encoding {
    const char *name;
    const char *suffix;
};

extern const struct static_file_encoding static_file_known_encodings[STATIC_FILE_ENCODINGS_MAX];

/* Returns the length of the suffix, such as ".gz", if name is that of a precompressed variant; else
 * 0. */
size_t static_file_suffix_length(struct str name);

/* Where the files of a route are. */
struct static_file_site {
    const char *scope; /* of dir: see config/file/keys/static_dirs.h */
    char *dir;         /* the allowed directory, as configured */
    char *root;        /* relative to dir; may be "" */
    const char *index[STATIC_FILE_INDEX_MAX];
    size_t index_count;
    const char *extensions[STATIC_FILE_EXTENSIONS_MAX]; /* without the dot */
    size_t extension_count;
    unsigned published_scripts; /* bits of static_types_script(); other scripts are missing */
    struct static_private *private;
};

/* The encodings to try, best first. Unused elements are NULL. */
struct static_file_encodings {
    const struct static_file_encoding *v[STATIC_FILE_ENCODINGS_MAX];
};

/* Bytes of a file as they were read. */
struct static_file_span {
    uint64_t offset;
    uint64_t length;
    uint64_t checksum; /* core/codec/crc64.h */
};

struct static_file {
    uint32_t refs;
    int fd; /* -1: the content is in data */
    uint64_t size;
    int64_t modified_s;    /* Unix time */
    const char *index;     /* the name in site.index if a directory was requested; else NULL */
    const char *extension; /* the one in site.extensions that the name lacked; else NULL */
    const struct static_file_encoding *encoding; /* NULL: the file itself */
    /* Owned. Where symlinks lead the file and its variant, relative to the root; NULL: none do. */
    char *link_target;
    char *variant_link_target;
    struct str type; /* left for the caller to set */
    char etag[80];
    char last_modified[32]; /* "": the file system has no meaningful time */
    uint64_t opened_ns;
    dev_t device;
    ino_t inode;
    bool is_settled;              /* another write would change its ctime, however coarse that is */
    struct timespec changed;      /* its ctime at the opening */
    struct timespec modified;     /* likewise its mtime */
    struct static_file_span tail; /* likewise its last bytes, if it has a descriptor */
    /* For a file with a descriptor. Only the event loop uses them. */
    struct thread_queue *queue; /* closes fd; set by the caller. NULL: static_file_unref() does */
    struct thread_queue_job closing;
    uint64_t bytes_read;                /* for responses */
    const struct memory_file *snapshot; /* the content, for as long as static_large.c has it */
    struct static_file_span whole;      /* empty until a download or the snapshot has read it all */
    char data[];
};

enum static_file_status {
    STATIC_FILE_FOUND,
    STATIC_FILE_MISSING, /* or not a regular file, or one that is never served */
    STATIC_FILE_FORBIDDEN,
    STATIC_FILE_NO_ROOT,
    STATIC_FILE_ROOT_OUTSIDE, /* a symlink leads the root out of the allowed directory */
    STATIC_FILE_FAILED,
};

/* A symlink that leads out of the root. */
struct static_file_link {
    char name[PATH_MAX]; /* relative to the root */
    char target[PATH_MAX];
    bool is_directory;
};

struct static_file_result {
    enum static_file_status status;
    int error;                     /* errno, for NO_ROOT and FAILED */
    struct static_file *file;      /* a reference, for FOUND */
    struct static_file_link *link; /* owned; the cause of MISSING, or NULL */
};

/* name is relative to the root, and has no empty or hidden segments. It may be empty or end with a
 * slash, and then must be a directory. */
struct static_file_result static_file_open(const struct static_file_site *site, const char *name,
                                           const struct static_file_encodings *encodings);

/* Returns true if static_file_open() would find f again, which is in memory. Opens nothing. */
bool static_file_is_current(const struct static_file *f, const struct static_file_site *site,
                            const char *name, const struct static_file_encodings *encodings);

/* Reads exactly n bytes. Returns 0 or an errno value; ENODATA if the file became shorter. */
int static_file_read(int fd, uint64_t offset, char *out, size_t n);

/* Adds the file's next n bytes to the span. Returns as static_file_read() does. */
int static_file_extend(int fd, struct static_file_span *span, uint64_t n);

/* Reads up to n bytes if the page cache has them. Returns their number, or 0. Does not block. */
size_t static_file_read_cached(int fd, uint64_t offset, char *out, size_t n);

/* Returns true if the kernel knows of no write, rename or removal since f was opened. f must have a
 * descriptor. Does not block. */
bool static_file_is_unchanged(const struct static_file *f);

/* Returns true if the content of f, which has a descriptor, may differ from that at its opening.
 * Call it after the last read. Does not block. */
bool static_file_may_be_written(const struct static_file *f);

/* Returns true if two lookups of one name found the same content by the same links. */
bool static_file_is_same(const struct static_file *earlier, const struct static_file *later);

/* The last reference closes the file. f may be NULL. */
void static_file_unref(struct static_file *f);

#endif
