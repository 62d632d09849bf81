/* JavaScriptCore 2.50 sets a trap's bit, and only then takes a lock to request a thread stop. It
 * aborts if JavaScript has handled the trap in between (WebKit pull request 54019, fixed in 2.52).
 * Polling code reads only the bits, so these hooks drop the requests. */
#include "script/jsc/polling_traps.h"

#include <stdlib.h>

#include "script/jsc/jsc_library.h"
#include "script/jsc/jsc_private.h"

static bool drops_requests;

void polling_traps_prepare_process(void)
{
    drops_requests =
        setenv("JSC_usePollingTraps", "1", 1) == 0 && jsc_library_has(JSC_LIBRARY_TRAP_RACE, NULL);
}

void polling_traps_request_stop(void *traps, unsigned event)
{
    if (!drops_requests)
        polling_traps_request_stop_original()(traps, event);
}

void polling_traps_cancel_stop(void *traps)
{
    if (!drops_requests)
        polling_traps_cancel_stop_original()(traps);
}
