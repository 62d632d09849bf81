// node:perf_hooks: the global performance.

import { failing } from "./runtime";

const OTHERS = ["createHistogram", "monitorEventLoopDelay", "PerformanceObserver"];

export default { ...Object.fromEntries(OTHERS.map((name) => [name, failing(`node:perf_hooks.${name}`)])), performance };
