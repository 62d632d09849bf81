#include "script/jsc/heap_owner.h"

#include <assert.h>

#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsc_private.h"

void heap_owner_init(struct heap_owner *o, JSGlobalContextRef ctx)
{
    *o = (struct heap_owner){
        .ctx = ctx, .global = JSContextGetGlobalObject(ctx), .account = heap_ledger_open(ctx)};
    ilist_init(&o->roots);
}

void heap_owner_on_rejection(struct heap_owner *o, JSObjectRef function)
{
    o->on_rejection = function;
    JSGlobalContextSetUnhandledRejectionCallback(o->ctx, function, NULL);
}

void heap_owner_finish(struct heap_owner *o, const struct heap_handle *h)
{
    heap_owner_on_rejection(o, h->inert);
    assert(ilist_empty(&o->roots));
    heap_ledger_close(o->account);
}

void heap_owner_hold(struct heap_owner *o, struct heap_root *root, JSValueRef value)
{
    if (value != NULL)
        JSValueProtect(o->ctx, value);
    heap_owner_drop(root);
    root->ctx = o->ctx;
    root->value = value;
    if (value != NULL && JSValueIsObject(o->ctx, value)) /* only objects lead to a context */
        ilist_push(&o->roots, &root->node);
}

void heap_owner_drop(struct heap_root *root)
{
    if (root->value == NULL)
        return;
    JSValueUnprotect(root->ctx, root->value);
    ilist_remove(&root->node);
    root->value = NULL;
}
