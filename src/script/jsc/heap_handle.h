/* Heap handle: access to the garbage collector of one context group.
 *
 * Sizes and concurrent collections need JavaScriptCore's private Heap object. A self-test decides
 * whether it can be used. Without it, only synchronous collections are available. */
#ifndef SCRIPT_JSC_HEAP_HANDLE_H
#define SCRIPT_JSC_HEAP_HANDLE_H

#include <JavaScriptCore/JavaScript.h>
#include <stdbool.h>

struct heap_handle {
    JSContextGroupRef group;
    JSGlobalContextRef ctx; /* runs no code, so using it keeps no other context alive */
    JSObjectRef inert;      /* a function of ctx that has no effect */
    void *heap;             /* JSC::Heap; NULL: the self-test failed */
    bool is_collecting;     /* from heap_handle_start_collection() until a collection ends */
    size_t free_bytes;      /* free space in the heap's blocks at the last measurement */
    bool has_census;        /* see heap_census_init() */
};

/* h must stay at its address until it is finished. */
void heap_handle_init(struct heap_handle *h, JSContextGroupRef group);
void heap_handle_finish(struct heap_handle *h);

/* Runs a full collection now, frees the dead objects, and sets free_bytes. */
void heap_handle_collect(struct heap_handle *h);

/* Starts a concurrent collection, of all objects or of the young ones. Needs the Heap. */
void heap_handle_start_collection(struct heap_handle *h, bool is_full);

/* Sets free_bytes. Call it soon after a collection. It takes milliseconds in a large heap. */
void heap_handle_measure(struct heap_handle *h);

/* Returns the size of the heap's blocks, and of the strings and buffers that collections have seen;
 * 0 without the Heap. It visits no object. */
size_t heap_handle_capacity(const struct heap_handle *h);

/* Lets a concurrent collection end while no JavaScript runs. */
void heap_handle_poll(const struct heap_handle *h);

/* Collects the young generation. Returns the size of the remaining objects; 0 without the Heap. */
size_t heap_handle_collect_young(const struct heap_handle *h);

#endif
