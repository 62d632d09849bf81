/* Module inspector: the worker's side of "dgate dev --inspect". It connects the JavaScript engine to
 * programs/runtime/inspector_links.h, and keeps pauses out of all limits. A process has at most
 * one. Unless it is open, these functions do nothing. */
#ifndef SCRIPT_DEBUG_SCRIPT_INSPECTOR_H
#define SCRIPT_DEBUG_SCRIPT_INSPECTOR_H

#include <stdbool.h>

struct model_module;
struct realm;
struct script_line;
struct script_vm;

/* Opens it if INSPECTOR_FRAME_VARIABLE is set. Call it before the engine starts. */
void script_inspector_open(struct script_vm *vm);
void script_inspector_close(void);

/* Announces a module's script, which is parsed but has not run, and waits for its breakpoints. Call
 * it within a VM entry. */
void script_inspector_add(const struct realm *realm, const struct model_module *m, const char *url);

/* Shows a log line in the debugger's console. */
void script_inspector_log(const struct script_line *line);

#endif
