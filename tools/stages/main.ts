// Runs the stages of table.ts.
//
//     tools/ts.mjs tools/stages/main.ts [STAGE ...]              these stages or suites; default: those of CI
//     tools/ts.mjs tools/stages/main.ts --release [STAGE ...]    the release check; it reads MINUTES, CANDIDATE and MERGE
import { runStages } from './ci';
import { checkRelease } from './release_check';
import { RELEASE_BIN } from './stage';
import { TABLE } from './table';

const args = process.argv.slice(2);
process.env.DGATE_BIN ??= RELEASE_BIN;
(args[0] === '--release' ? checkRelease(TABLE, args.slice(1)) : runStages(TABLE, args)).then(
    (status: number) => (process.exitCode = status),
    (error: Error) => {
        console.error(`stages: ${error.message}`);
        process.exit(2);
    },
);
