/* Makes compiled code poll for the watchdog. The default signal does not reach all inlined code, so
 * such a loop would never be terminated. */
#ifndef SCRIPT_JSC_POLLING_TRAPS_H
#define SCRIPT_JSC_POLLING_TRAPS_H

/* Call it before the first context. */
void polling_traps_prepare_process(void);

#endif
