#include "script/jsc/native_string.h"

#include <stdint.h>

#include "script/jsc/jsc_private.h"

/* A WTF::StringImpl begins with its reference count, which counts in steps of two. The library has
 * no function that lowers it. */
enum { REFERENCE = 2 };

static _Atomic(bool) has_other_layout;

static JSValueRef create(JSContextGroupRef group, struct str latin1)
{
    uint32_t *references = NULL;
    jsc_construct_string(&references, latin1.p, latin1.len);
    const uint32_t before = *references;
    const JSValueRef v = jsc_wrap_string(group, references);
    if (before == REFERENCE && *references == 2 * REFERENCE)
        *references = REFERENCE; /* that of v */
    else
        has_other_layout = true; /* v is valid, but this one text is never freed */
    return v;
}

JSValueRef native_string_create(JSContextRef ctx, struct str latin1)
{
    if (latin1.len < NATIVE_STRING_MIN || latin1.len > NATIVE_STRING_MAX || has_other_layout ||
        !jsc_has_lock() || jsc_construct_string == NULL || jsc_wrap_string == NULL)
        return NULL;
    void *lock[JSC_LOCK_WORDS] = {NULL};
    JSContextGroupRef group = JSContextGetGroup(ctx);
    jsc_lock(lock, group);
    const JSValueRef v = create(group, latin1);
    jsc_unlock(lock);
    return v;
}
