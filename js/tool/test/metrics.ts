// The series that modules have recorded with dgate/metrics while tests run.

import type { MetricSeries } from "dgate/test";
import { clear } from "./storage";
import { ask } from "./tool";

const keyOf = (s: MetricSeries): string => JSON.stringify([s.name, s.module, s.labels]);

async function all(): Promise<MetricSeries[]> {
    const found = await ask<MetricSeries[]>({ op: "metrics" });
    return found.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

// Sums the series that have these labels: the values of a counter, or the counts of a histogram.
async function value(name: string, labels: Record<string, unknown> = {}): Promise<number> {
    const matches = (s: MetricSeries): boolean => Object.entries(labels).every(([label, text]) => (s.labels[label] ?? "") === String(text));
    return (await all()).filter((s) => s.name === name && matches(s)).reduce((sum, s) => sum + (s.value ?? s.count ?? 0), 0);
}

export const metrics = { all, value, clear };
