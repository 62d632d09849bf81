// What must pass: the one table of CI and the release check. "make figures" copies it into the manual.
import { BUILD } from '../testing/e2e';
import { readNames } from '../testing/lists';
import type { Build, Stage, Table } from './stage';

type Row = Omit<Stage, 'tier'>;

const MAKE = 'make -o release -o dist'; // the builds have made both
const IDLE = 'nice -n 19'; // takes only the CPU time that the tests leave
const ROOT = ['root', 'namespaces'];
const HISTORY = 'the git history';
const MANUAL = /^(docs\/|README\.md$|CONTRIBUTING\.md$)/;
// All but the code that replicates and stores, its fault tests, and the script that builds their etcd.
const OUTSIDE_CLUSTER = /^(?!src\/(state|process|core\/io|control\/cluster)\/|tests\/cluster\/|tests\/e2e\/(cluster\/|lib\/(cluster|operator_actions)\.mjs$)|tools\/etcd$)/;
const DEBIAN_13 = 'build/chroot/trixie/build';
const [LAST_RELEASE] = readNames('tests/mixed/last-release');

/** The stage that runs the make target of its name. */
const target = (name: string, minutes: number, more: Partial<Row> = {}): Row => ({ name, run: `${MAKE} ${name}`, minutes, ...more });

/** Splits a stage whose command takes PART, so that a short release check can finish one. */
const inParts = (count: number, row: Row): Row[] =>
    Array.from({ length: count }, (_, i) => ({ ...row, name: `${row.name}:${i + 1}`, run: `PART=${i + 1}/${count} ${row.run}`, minutes: row.minutes / count }));

const soak = (script: string, minutes: number): Row => ({ name: `soak:${script}`, run: `node tests/soak/${script}.mjs`, minutes, seed: 1 });

const faults = (seed: number, settings: string, minutes: number): Row =>
    ({ name: `soak-cluster:${seed}`, run: `FAULTS=100 ETCD=3.4,3.5,3.6 ${settings} node tests/cluster/run.mjs`, minutes, seed, needs: [...ROOT, 'Go', 'loop devices'], ignores: OUTSIDE_CLUSTER, tests: [] });

const BUILDS: Build[] = [
    { name: 'release', run: 'make release', minutes: 7, output: `${BUILD}/release/bin/dgate-server` },
    { name: 'debian-13', run: `${IDLE} tools/http3 build`, minutes: 7, output: `${DEBIAN_13}/fast/bin/dgate-server` },
    { name: 'released', run: `${IDLE} make released`, minutes: 3, output: `${BUILD}/released/${LAST_RELEASE}/built`, lane: 'idle' },
    { name: 'sanitized', run: 'make sanitized', minutes: 4, output: `${BUILD}/dev/bin/dgate-server` },
    { name: 'fuzz-targets', run: 'make fuzz-targets', minutes: 8, output: `${BUILD}/fuzz/fuzz/http1_reader` },
    { name: 'dist', run: 'make -o release dist', minutes: 14, output: `${BUILD}/dist/SHA256SUMS`, builds: ['release'] },
];

const CI: Row[] = [
    { name: 'lint', run: `${IDLE} ${MAKE} lint PRESET=release`, minutes: 4, compiles: true, lane: 'idle' },

    // These mostly wait, so the compilers run beside them.
    target('test-cluster', 4, { compiles: true, needs: [...ROOT, 'Go'], tests: ['cluster'] }),
    target('test-import', 1, { needs: [...ROOT, 'micromamba', 'IPv6'], ignores: MANUAL, tests: [] }),
    target('test-mixed', 1, { builds: ['release', 'released'], needs: [HISTORY], tests: ['mixed'] }),
    target('test-http3', 2, { builds: ['debian-13'], needs: [...ROOT, 'Go'], tests: ['http3', 'e2e'] }),

    // These fill the cores. "test" makes the sanitized build beside its end-to-end tests.
    target('test-shipped-engine', 2, { builds: ['debian-13'], needs: [...ROOT, 'Go'], isTimed: true, ignores: MANUAL, tests: ['e2e'] }),
    { name: 'test', run: `${MAKE} test PRESET=release SLOW=1`, minutes: 40, isTimed: true },
    // The counts of JavaScript rise a little under load.
    target('test-instructions', 2, { isTimed: true, ignores: MANUAL, tests: [] }),
];

const PACKAGING: Row[] = [
    target('test-dist', 7, { builds: ['dist', 'released'], needs: [...ROOT, 'user namespaces', HISTORY], tests: ['mixed'] }),
    { name: 'test-packages', run: `${MAKE} test-packages`, minutes: 15, needs: ROOT, tests: [] },
    { name: 'reproducible', run: `${MAKE} deb; tests/packages/equal`, minutes: 9, ignores: MANUAL, tests: [] },
    { name: 'test-http3-dist', run: `${MAKE} test-http3 FROM_DIST=1`, minutes: 4, builds: ['dist'], needs: [...ROOT, 'Go'], tests: ['http3', 'e2e'] },
    target('test-http3-slow', 15, { builds: ['dist'], needs: [...ROOT, 'Go', HISTORY], tests: ['http3'] }),
    { name: 'test-arm64', run: 'make test-arm64', minutes: 30, builds: [], needs: ROOT, ignores: MANUAL, tests: [] },
];

const SLOW: Row[] = [
    target('test-released', 4, { needs: [HISTORY], tests: ['mixed'] }),
    target('test-too-old', 4, { needs: [HISTORY], tests: ['mixed'] }),
    target('test-engine-unstable', 1, { needs: ROOT, ignores: MANUAL, tests: [] }),
    target('test-outages', 3, { ignores: MANUAL, tests: ['e2e'] }),
    target('test-databases', 5, { tests: ['databases'] }),
    target('test-docker', 9, { needs: [...ROOT, 'micromamba'], tests: ['docker'] }),
    target('test-kubernetes', 16, { needs: [...ROOT, 'Go', 'micromamba'], tests: ['kubernetes'] }),
    target('test-kubernetes-slow', 8, { builds: ['release', 'released'], needs: [...ROOT, 'Go', 'micromamba', HISTORY], tests: ['kubernetes'] }),
    target('interop', 15, { needs: ['Go'], tests: [] }),
    target('interop-packages', 2, { tests: [] }),
    target('interop-collector', 6, { needs: ['Go'], tests: [] }),
    target('interop-llama', 2, { needs: ['micromamba'], tests: [] }),
    { name: 'lint-all', run: 'make deps-lint; tools/check-tidy --all', minutes: 12, builds: [], ignores: MANUAL, tests: [] },
    target('test-sanitized-short', 5, { builds: ['sanitized'], ignores: MANUAL, tests: ['e2e'] }),
    ...inParts(4, target('test-sanitized', 64, { builds: ['sanitized'], skipsCoveredBy: 'test', tests: ['e2e'] })),
    target('test-http3-sanitized', 20, { builds: [], needs: [...ROOT, 'Go'], tests: ['http3'] }),
];

const SEARCHES: Row[] = [
    target('test-plan', 10, { seed: 1 }),
    target('soak-state', 15, { seed: 1 }),
    { name: 'soak:combination', run: 'EXCHANGES=200000 CLIENTS=64 node tests/combination/run.mjs', minutes: 15, seed: 1 },
    soak('tunnels', 2),
    soak('websockets', 3),
    { ...soak('bodies', 2), run: 'BODIES_SEED=$SEED node tests/soak/bodies.mjs' },
    soak('uploads', 2),
    soak('leaks', 3),
    soak('shared_promises', 3),
    soak('queues', 3),
    soak('llm', 3),
    soak('cold_starts', 15),
    soak('silent_mirror', 2),
    soak('soak', 6),
    ...['3.5', '3.6'].map((version) => ({
        name: `soak-cluster:etcd-${version}`,
        run: `etcd=$(tools/etcd ${version}); DGATE_ETCD=$etcd tools/test-e2e tests/e2e/cluster/cluster_{quota,recovery}.test.mjs`,
        minutes: 6,
        needs: ['Go'],
        ignores: OUTSIDE_CLUSTER,
        tests: ['e2e'],
    })),
    faults(3, 'NODES=3', 21),
    faults(5, 'NODES=5', 40),
    faults(13, 'NODES=3 ONLY=operator', 31),
    faults(14, 'NODES=3 ONLY=operator', 31),
    faults(15, 'NODES=5 ONLY=operator', 51),
    target('fuzz-import', 5, { builds: [], seed: 1 }),
    ...inParts(2, { name: 'fuzz', run: 'FUZZ_SEED=$SEED make fuzz', minutes: 30, builds: ['fuzz-targets'], seed: 1 }),
];

const inTier = (tier: Stage['tier'], rows: Row[]): Stage[] => rows.map((row) => ({ tier, builds: ['release'], lane: 'tests', isTimed: tier === 'release', ...row }));

export const TABLE: Table = {
    builds: BUILDS.map((build) => ({ ...build, compiles: true })),
    // Packaging comes first, because CI never tries it.
    stages: [...inTier('release', PACKAGING), ...inTier('ci', CI), ...inTier('release', [...SLOW, ...SEARCHES])],
};
