// A crash logs one line, from which addr2line finds the code.
import assert from 'node:assert/strict';
import test from 'node:test';
import { resolveFrames, signalMainThread } from '../lib/crash_report.mjs';
import { SANITIZED, SERVER, until, withGateway } from '../lib/gateway.mjs';

const SIGNAL = SANITIZED ? 'SIGABRT' : 'SIGSEGV'; // ASan handles SIGSEGV itself
const reportOf = (g, role) => until(`the report of ${role}`, () => new RegExp(`^.*${role}.*crashed with signal.*\n`, 'm').exec(g.log)?.[0]);

test('each role reports its frames, and dies of the signal', () => withGateway({ workers: 1 }, async (g) => {
    for (const role of ['worker', 'control', 'supervisor']) {
        signalMainThread(g.children(role)[0]?.pid ?? g.supervisorPid, SIGNAL);
        const report = await reportOf(g, role);
        assert.match(report, / error .* version=\S+ commit=\S+ build_id=/);
        const frames = resolveFrames(report, SERVER);
        assert.match(frames, new RegExp(`${role}_run.* at .*/${role}\\.c:\\d+`));
        assert.doesNotMatch(frames, /on_crash/);
    }
    assert.equal((await g.exited).signal, SIGNAL);
}));

test('a crash in a module is reported as JSON, without request data', () => withGateway({ workers: 1, log_json: true, limits: { module_cpu_ms: 60000, hang_cpu_ms: 60000 } }, async (g) => {
    await g.module('spin', 'export const requestHandler = () => { console.log("begun"); for (;;); };');
    await g.put('route', { name: 'spin', paths: ['/**'], methods: ['GET'], modules: ['spin'] });
    const failed = assert.rejects(g.proxy('/secret', { headers: { Authorization: 'secret' } }));
    await g.logged('begun');
    signalMainThread(g.children('worker')[0].pid, SIGNAL);
    await failed;
    const report = JSON.parse(await reportOf(g, 'worker-0'));
    assert.deepEqual(Object.keys(report), ['time', 'level', 'process', 'module', 'msg', 'version', 'commit', 'build_id', 'frames']);
    for (const frame of report.frames.split(' ')) assert.match(frame, /^(\?|[\w.+-]+\+0x[0-9a-f]+)$/);
}));
