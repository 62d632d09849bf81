/* Inspector frames: the messages on the sockets of programs/runtime/inspector_links.h, in the
 * format of WebKit's remote inspector for GLib. A frame has the size of the name and body (u32,
 * big-endian), flags (u8), the name with a NUL, and the body. */
#ifndef CORE_CODEC_INSPECTOR_INSPECTOR_FRAME_H
#define CORE_CODEC_INSPECTOR_INSPECTOR_FRAME_H

#include "core/base/buf.h"

/* Internal: the abstract address of those sockets, without its leading NUL. */
#define INSPECTOR_FRAME_VARIABLE "DGATE_INSPECTOR_LINK"

/* The name of DGate's own frames. The body is a Notice of js/tool/inspect/host.ts. */
#define INSPECTOR_FRAME_NOTICE "Notice"

enum { INSPECTOR_FRAME_MAX = 256 * 1024 * 1024 };

struct json_t;

struct inspector_frame {
    struct str name;
    struct str body;
};

/* Returns the length of the first frame, or 0 if it is incomplete. */
size_t inspector_frame_parse(struct str bytes, struct inspector_frame *ret);

/* Both return false if b is full. */
bool inspector_frame_write(struct buf *b, const struct inspector_frame *f)
    __attribute__((warn_unused_result));
bool inspector_frame_write_notice(struct buf *b, const struct json_t *notice)
    __attribute__((warn_unused_result));

#endif
