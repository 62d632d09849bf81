#include "script/host/host_outbox.h"

#include <string.h>

#include "core/base/mem.h"
#include "script/host/host_body.h"
#include "script/host/host_headers.h"
#include "script/host/host_message.h"
#include "script/runs/script_run.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum outbox_command {
    COMMAND_FIELD,  /* sets a header: side, name length, padding, u32 value length; name, value */
    COMMAND_ANSWER, /* sends the response: is JSON, u16 status, u32 body length; body */
};

enum { COMMAND_HEAD_SIZE = 8 };

JSValueRef host_outbox_buffer(JSContextRef ctx, struct outbox *o, JSValueRef *exception)
{
    JSObjectRef buffer =
        JSObjectMakeArrayBufferWithBytesNoCopy(ctx, o, sizeof(*o), NULL, NULL, exception);
    return buffer != NULL ? buffer : JSValueMakeUndefined(ctx);
}

static uint32_t u32_at(const unsigned char *p)
{
    uint32_t n = 0;
    memcpy(&n, p, sizeof(n));
    return n;
}

static uint16_t u16_at(const unsigned char *p)
{
    uint16_t n = 0;
    memcpy(&n, p, sizeof(n));
    return n;
}

static struct str str_at(const unsigned char *p, size_t len)
{
    return (struct str){(const char *)p, len};
}

static bool set_header(struct script_run *r, const unsigned char *p, size_t name, size_t value)
{
    return host_headers_set(r->x, p[1], str_at(p + COMMAND_HEAD_SIZE, name),
                            str_at(p + COMMAND_HEAD_SIZE + name, value));
}

static bool respond(struct script_run *r, const unsigned char *p, size_t len)
{
    return host_body_respond(r, u16_at(p + 2), p[1] != 0, str_at(p + COMMAND_HEAD_SIZE, len));
}

/* Executes the command at p, where left bytes remain. *ret_size is the size of the command. */
static bool run_command(struct script_run *r, const unsigned char *p, size_t left, size_t *ret_size)
{
    *ret_size = left;
    if (left < COMMAND_HEAD_SIZE)
        return true;
    const size_t name = p[0] == COMMAND_FIELD ? p[2] : 0;
    const size_t len = u32_at(p + 4);
    if (len > left - COMMAND_HEAD_SIZE || name > left - COMMAND_HEAD_SIZE - len)
        return true;
    *ret_size = COMMAND_HEAD_SIZE + name + len;
    return p[0] == COMMAND_FIELD ? set_header(r, p, name, len) : respond(r, p, len);
}

static const char TOO_LARGE[] =
    "the headers (limits.module_request_memory) or the body (limit body) are too large";

void host_outbox_drain(struct script_vm *vm)
{
    struct outbox *o = vm->outbox;
    const size_t used = o->used < OUTBOX_SIZE ? o->used : OUTBOX_SIZE;
    o->used = 0;
    struct script_run *r = used > 0 ? vm_state_find(vm, o->handle) : NULL;
    if (r != NULL && r->x == NULL)
        r = NULL; /* the request has ended */
    bool fits = true;
    size_t size = 0;
    for (size_t at = 0; r != NULL && fits && at < used; at += size)
        fits = run_command(r, o->commands + at, used - at, &size);
    if (!fits)
        script_run_end(r, SCRIPT_THREW, mem_strdup(TOO_LARGE), sizeof(TOO_LARGE) - 1);
}
