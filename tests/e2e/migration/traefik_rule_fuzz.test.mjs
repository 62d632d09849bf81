// Seeded rules of Traefik, valid and malformed. An image can carry one, so none may stop the provider.
import assert from 'node:assert/strict';
import test from 'node:test';
import { buildSync } from 'esbuild';
import { seeded } from '../lib/seeded.mjs';
import '../lib/well_formed.mjs';

const bundle = {};
new Function('module', buildSync({ entryPoints: ['js/tool/traefik/rule.ts'], bundle: true, format: 'cjs', write: false }).outputFiles[0].text)(bundle);
const { acceptsHost, readRule } = bundle.exports;

const NAMES = ['Host', 'HostRegexp', 'Path', 'PathPrefix', 'PathRegexp', 'Method'];
const PIECES = [...'/a.*+?^$|()[]{}\\%-é`"', 'a.test', '{id}', '{id:[0-9]+}', '(?i)', '(?P<n>a)', '{2,1}', '[z-a]', '\\d'];

test('a rule is translated or closed, and never throws', () => {
    const { below, pick } = seeded(Number(process.env.SEED ?? 1));
    const text = () => pick(['/', 'a', '']) + Array.from({ length: below(5) }, () => pick(PIECES)).join('');
    const ruleOf = (depth) => (below(depth) === 0 ? `${pick(NAMES)}(\`${text()}\`)` : `${pick(['', '!'])}(${ruleOf(depth - 1)} ${pick(['&&', '||'])} ${ruleOf(depth - 1)})`);
    const outcomes = new Set();
    for (let i = 0; i < 5000; i++) {
        const rule = ruleOf(3);
        assert.doesNotThrow(() => {
            const { alternatives, problem } = readRule(rule);
            for (const match of alternatives) acceptsHost(match, 'a.test');
            outcomes.add(problem === undefined);
        }, rule);
    }
    assert.equal(outcomes.size, 2);
});
