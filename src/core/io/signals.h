/* Signal handling on the event loop. */
#ifndef CORE_IO_SIGNALS_H
#define CORE_IO_SIGNALS_H

struct loop;
struct signals;

typedef void (*signals_fn)(void *user, int signum);

/* Calls fn on the loop for each arrival of signum. Does not keep the loop running. */
struct signals *signals_watch(struct loop *l, int signum, signals_fn fn, void *user);

/* Stops watching and restores the default action. s may be NULL. */
void signals_stop(struct signals *s);

/* Stops watching and ignores the signal from then on, for a process that is about to exit. s must
 * be the only watcher of its signal. */
void signals_stop_and_ignore(struct signals *s);

/* Ignores the signals that an operator may send to the process group, or to a child by mistake:
 * INT, QUIT, HUP, USR1 and USR2. Also ignores PIPE, since writes report EPIPE. */
void signals_ignore_operator(void);

#endif
