// node:perf_hooks: the global performance, and the classes of its entries.

import { failing } from "./runtime";
import { PerformanceEntry, PerformanceMark, PerformanceMeasure } from "./user_timing";

const OTHERS = ["createHistogram", "monitorEventLoopDelay", "PerformanceObserver"];

export default { ...Object.fromEntries(OTHERS.map((name) => [name, failing(`node:perf_hooks.${name}`)])), performance, PerformanceEntry, PerformanceMark, PerformanceMeasure };
