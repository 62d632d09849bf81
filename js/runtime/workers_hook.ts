// Lets the Fetch API ask for Workers mode without loading it.

import type { departures } from "./workers/departures";

type Mode = typeof departures | undefined;

export const workersHook: { mode?: () => Mode } = {};

// Returns workerd's departures from the standard if they apply to the running code.
export const workersMode = (): Mode => workersHook.mode?.();
