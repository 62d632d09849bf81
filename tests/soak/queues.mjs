// Requests of 20 callers through a shared queue, in each module form: no wrong caller.
// REQUESTS (100000 for each form); P_QUEUE, a folder in which p-queue is installed, to use it in place of fastq
import { runQueueLoad } from '../e2e/lib/queue_load.mjs';

const { REQUESTS = 100000, P_QUEUE } = process.env;
const queue = P_QUEUE === undefined ? 'fastq' : 'p-queue';
console.log(`${queue}: responses with status 200: ${JSON.stringify(await runQueueLoad(queue, Number(REQUESTS), P_QUEUE))}`);
