/* VM state: the start of the process's JavaScript, its memory budget, and the handles of runs. */
#ifndef SCRIPT_VM_VM_STATE_H
#define SCRIPT_VM_VM_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct script_run;
struct script_vm;

enum { VM_STATE_HOUSEKEEPING_MS = 1000 };

/* Prepares the process for JavaScript and starts housekeeping. Only the first call has an
 * effect. */
void vm_state_start(struct script_vm *vm);

/* Returns the growth of JavaScript's resident memory since vm_state_start(), in bytes. */
size_t vm_state_growth(const struct script_vm *vm);

/* Like vm_state_growth() > bytes, but usually faster. */
bool vm_state_has_grown_by(const struct script_vm *vm, size_t bytes);

/* Returns the allowed growth: the heap limit, plus an allowance for each realm. */
size_t vm_state_budget(const struct script_vm *vm);

/* Returns true if the growth exceeds the budget. */
bool vm_state_exceeds_heap(const struct script_vm *vm);

/* Returns the run of a handle, or NULL if it has ended. JavaScript finds only the runs of its own
 * namespace, because a module can guess handles. */
struct script_run *vm_state_find(const struct script_vm *vm, double handle);

/* Assigns r a slot and returns its handle, or a negative number if no slot is free. */
double vm_state_add(struct script_vm *vm, struct script_run *r);
void vm_state_remove(struct script_vm *vm, double handle);

/* Returns the slot of a handle: a small number that is unique among live runs. */
uint32_t vm_state_slot(double handle);

#endif
