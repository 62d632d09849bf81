/* systemd notifications: the $NOTIFY_SOCKET protocol (sd_notify(3)), sent by the supervisor. All
 * functions are no-ops without that variable. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_SYSTEMD_NOTIFY_H
#define PROGRAMS_SERVER_SUPERVISOR_SYSTEMD_NOTIFY_H

#include <stdint.h>

/* Reads the variables and removes them from the environment, so that children do not inherit
 * them. */
void systemd_notify_begin(void);

/* Reports readiness. status is one human-readable line. */
void systemd_notify_ready(const char *status);

/* Reports the start of a reload or an upgrade; systemd_notify_ready() ends it. */
void systemd_notify_reloading(const char *status);

void systemd_notify_stopping(const char *status);

/* Sends watchdog keep-alives at the rate that the manager requires. */
void systemd_notify_alive(uint64_t now_ns);

/* Keeps the manager's timeout for a start, reload or stop from expiring, while it is called at least
 * every few seconds. */
void systemd_notify_extend(uint64_t now_ns);

/* Returns when systemd_notify_alive() must be called next; UINT64_MAX: never. */
uint64_t systemd_notify_due_ns(void);

/* Restores the variables before execve(). systemd_notify_begin() removes them again. */
void systemd_notify_hand_over(void);

#endif
