/* Engine recycling. When modules exceed their memory limit and leak_guard.h cannot help, programs
 * are recreated in a new engine instance, code in the old one has RETIRE_MS to finish, and then all
 * of its memory is freed. */
#ifndef SCRIPT_VM_JS_RECYCLE_H
#define SCRIPT_VM_JS_RECYCLE_H

struct script_vm;

/* Initialize and finish the engine's tasks and timers. Finishing also destroys the instances. */
void js_recycle_init(struct script_vm *vm);
void js_recycle_finish(struct script_vm *vm);

#endif
