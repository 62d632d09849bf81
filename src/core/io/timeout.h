/* One-shot timer, embedded in its owner. Setting and clearing it is cheap enough to do per
 * request. After a stall, the loop first handles the events that arrived in time. */
#ifndef CORE_IO_TIMEOUT_H
#define CORE_IO_TIMEOUT_H

#include <stdbool.h>
#include <stdint.h>

struct loop;
struct timeout;
struct timeout_handle;

typedef void (*timeout_fn)(struct timeout *t);

struct timeout {
    struct timeout_handle *handle; /* NULL until first set */
    struct loop *loop;
    timeout_fn fire;
    uint64_t due_ms; /* 0: not set; else on loop_now_ms()'s clock */
};

/* Initializes t. The loop calls fire when the timer expires, once per timeout_set(). */
void timeout_init(struct timeout *t, struct loop *loop, timeout_fn fire);

/* Starts or restarts the timer to fire in delay_ms. Postponing it needs no system call or heap
 * update. */
void timeout_set(struct timeout *t, uint64_t delay_ms);

/* Like timeout_set(), but counts from the actual time. The loop's cached clock lags during a long
 * turn. */
void timeout_set_from_now(struct timeout *t, uint64_t delay_ms);

/* Like timeout_set(), but slower, and the loop no longer wakes at the previous time. */
void timeout_move(struct timeout *t, uint64_t delay_ms);

void timeout_clear(struct timeout *t);
bool timeout_is_set(const struct timeout *t);

/* Stops the timer permanently, so that t may be freed immediately. t may be zeroed. */
void timeout_finish(struct timeout *t);

#endif
