/* JavaScriptCore private API: functions that the library exports but declares only in headers that
 * Debian does not ship. cmake/javascript.cmake checks that they exist. */
#ifndef SCRIPT_JSC_JSC_PRIVATE_H
#define SCRIPT_JSC_JSC_PRIVATE_H

#include <JavaScriptCore/JavaScript.h>
#include <stdbool.h>

/* NOLINTBEGIN(readability-identifier-naming): the names are the library's */

typedef bool (*jsc_should_terminate)(JSContextRef ctx, void *user);

/* Calls callback once, after limit seconds of thread CPU time in one VM entry. The callback must
 * set the limit again to be called again. Returning true terminates the script with an uncatchable
 * exception. */
void JSContextGroupSetExecutionTimeLimit(JSContextGroupRef group, double limit,
                                         jsc_should_terminate callback, void *user);

/* A script that all contexts of a group can evaluate. It references source, which must be ASCII and
 * never be freed. */
typedef struct OpaqueJSScript *JSScriptRef;
JSScriptRef JSScriptCreateReferencingImmortalASCIIText(JSContextGroupRef group, JSStringRef url,
                                                       int first_line, const char *source,
                                                       size_t length, JSStringRef *error,
                                                       int *error_line);
JSValueRef JSScriptEvaluate(JSContextRef ctx, JSScriptRef script, JSValueRef self,
                            JSValueRef *exception);
void JSScriptRelease(JSScriptRef script);

/* Runs a full garbage collection of the context's group now. */
void JSSynchronousGarbageCollectForDebugging(JSContextRef ctx);

/* Sets the signal by which the collector suspends threads. Only before the first context. */
bool JSConfigureSignalForGC(int signal);

void JSGlobalContextSetEvalEnabled(JSGlobalContextRef ctx, bool enabled, JSStringRef message);

/* Registers function(promise, reason) for unhandled rejections. */
void JSGlobalContextSetUnhandledRejectionCallback(JSGlobalContextRef ctx, JSObjectRef function,
                                                  JSValueRef *exception);

/* The constructor and destructor of JSC::JSLockHolder(VM &), and JSC::VM::drainMicrotasks(): C++
 * symbols, NULL if the library does not export them. A context group is a JSC::VM. Host functions
 * are called without the lock. */
enum { JSC_LOCK_WORDS = 8 }; /* larger than a JSLockHolder */
void jsc_lock(void *holder, JSContextGroupRef vm) __asm__("_ZN3JSC12JSLockHolderC1ERNS_2VME")
    __attribute__((weak));
void jsc_unlock(void *holder) __asm__("_ZN3JSC12JSLockHolderD1Ev") __attribute__((weak));
void jsc_drain_microtasks(JSContextGroupRef vm) __asm__("_ZN3JSC2VM15drainMicrotasksEv")
    __attribute__((weak));

/* Returns true if the library exports these three. */
static inline bool jsc_has_lock(void)
{
    return jsc_lock != NULL && jsc_unlock != NULL && jsc_drain_microtasks != NULL;
}

/* WTF::releaseFastMallocFreeMemory(): returns free memory to the kernel immediately. */
void jsc_release_free_memory(void) __asm__("_ZN3WTF27releaseFastMallocFreeMemoryEv")
    __attribute__((weak));

/* NOLINTEND(readability-identifier-naming) */

#endif
