/* Heap ledger: memory that JavaScript objects own outside the garbage-collected heap, by context.
 * That is the contents of array buffers, the state of host objects, and what ICU allocates for
 * Intl objects. Thread-safe,
 * because any thread of JavaScriptCore may free such memory. */
#ifndef SCRIPT_JSC_HEAP_LEDGER_H
#define SCRIPT_JSC_HEAP_LEDGER_H

#include <JavaScriptCore/JavaScript.h>
#include <stdbool.h>
#include <stdint.h>

struct heap_account;

/* Opens the account of a context. A closed account lasts until its memory is freed. */
struct heap_account *heap_ledger_open(JSContextRef ctx);
void heap_ledger_close(struct heap_account *a);

/* Charges this thread's allocations to a from now on; NULL: to no account. */
void heap_ledger_select(struct heap_account *a);

size_t heap_ledger_bytes(const struct heap_account *a);

/* Returns the bytes, of all accounts and of none, that came from malloc(). */
size_t heap_ledger_malloc_bytes(void);

/* Denies large array buffers to an account that would grow by more than max bytes while it is
 * selected, or exceed eight times that. Untouched buffers take no memory, but freeing tens of
 * thousands takes seconds. */
void heap_ledger_limit(size_t max);

/* While the array buffers of all accounts exceed max, denies more to the accounts that have an
 * eighth of that. 0: no such limit. */
void heap_ledger_limit_buffers(size_t max);

uint64_t heap_ledger_denials(void);

/* Starts recording ICU's allocations. Returns false if that is not possible. */
bool heap_ledger_record_icu(void);

/* Records the state of a host object in the selected account, and returns p. size is an estimate of
 * all the memory that p owns. It replaces an earlier one. Remove the record before freeing p. */
void *heap_ledger_add(void *p, size_t size);
void heap_ledger_remove(const void *p);

/* Creates an ArrayBuffer that takes ownership of bytes, which came from malloc(). */
JSValueRef heap_ledger_array_buffer(JSContextRef ctx, void *bytes, size_t len,
                                    JSValueRef *exception);

#endif
