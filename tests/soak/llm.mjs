// LLM calls with events split at every byte and random disconnects: each is booked exactly once, and
// complete ones with the provider's usage.   CALLS (10000), SEED
import { runLlmLoad } from '../e2e/lib/llm_load.mjs';
import { LlmRig } from '../e2e/lib/llm_mock.mjs';

const CALLS = Number(process.env.CALLS ?? 10000);
const SEED = Number(process.env.SEED ?? Date.now() % 1e6);

const rig = new LlmRig();
try {
    await rig.start({ workers: 2 });
    rig.requests = undefined;
    console.log(`llm: seed ${SEED}, ${JSON.stringify(await runLlmLoad(rig, SEED, CALLS))}`);
} catch (error) {
    console.error(`seed ${SEED}\n${rig.gateway?.log.slice(-3000)}`);
    throw error;
} finally {
    await rig.stop();
}
