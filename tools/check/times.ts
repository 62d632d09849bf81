// Fails when the end-to-end tests outgrow their share of CI's time or of "make test", so that this shows before CI times out.
import { findTestFiles, readTimes, TIMES } from '../testing/e2e';
import { readNames } from '../testing/lists';

const SLOW = 'tests/e2e/slow.txt';
const times = readTimes();
const files = findTestFiles();
const slow = readNames(SLOW);

// On two cores, each 120 s add a minute.
const BUDGETS = [
    { name: 'the tests', files, cpuSecondsMax: 4200, elsewhere: 'the release check' },
    { name: 'those of "make test"', files: files.filter((file) => !slow.includes(file)), cpuSecondsMax: 2400, elsewhere: SLOW },
];

const missing = files.filter((file) => !times.has(file));
if (missing.length > 0) {
    console.error(`${TIMES} needs a row for each file. "make e2e RECORD=1 FILE=..." writes it for:\n${missing.join('\n')}`);
    process.exitCode = 1;
}
for (const { name, files, cpuSecondsMax, elsewhere } of BUDGETS) {
    const total = Math.round(files.reduce((sum, file) => sum + (times.get(file)?.cpuSeconds ?? 0), 0));
    if (total <= cpuSecondsMax) continue;
    console.error(`${TIMES}: ${name} take ${total} s of CPU time, and at most ${cpuSecondsMax} s are allowed; make some cheaper, or move them to ${elsewhere}`);
    process.exitCode = 1;
}
