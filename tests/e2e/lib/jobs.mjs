// Waits for what doctor and /metrics of one node say about a background job.
import assert from 'node:assert/strict';
import { until } from './gateway.mjs';
import { metrics } from './metrics.mjs';

const TIMEOUT_MS = 60000;

async function reported(gateway, job) {
    const { data } = (await gateway.admin('GET', '/api/v1/attention?nodes=local')).json;
    return { findings: data.filter((f) => f.job === job), failing: (await metrics(gateway)).value('dgate_job_failing', `name="${job}"`) };
}

// Returns the finding whose message matches.
export const jobFails = (gateway, job, message) => until(`${job} fails`, async () => {
    const { findings, failing } = await reported(gateway, job);
    const finding = findings.find((f) => message.test(f.message));
    assert.ok(finding?.failedAt && finding.hint && failing > 0, JSON.stringify({ findings, failing }));
    return finding;
}, TIMEOUT_MS, 100);

export const jobRecovers = (gateway, job) => until(`${job} recovers`, async () => {
    assert.deepEqual(await reported(gateway, job), { findings: [], failing: 0 });
    return true;
}, TIMEOUT_MS, 100);
