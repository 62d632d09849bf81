// Cron schedules under a moved clock, and a server that their runs call.
import { Clock } from './clock.mjs';
import { until, withUpstream } from './gateway.mjs';

export const scheduleOf = async (gateway, name) => (await gateway.admin('GET', `/api/v1/schedules/${name}`)).json.data;

// Waits until the module has had that many runs, and the last one has ended.
export const afterRuns = (gateway, name, runs) => until(`${runs} runs of ${name} have ended`, async () => {
    const schedule = await scheduleOf(gateway, name);
    return schedule.runs >= runs && schedule.lastRun.status !== 'running' && schedule;
}, 50000);

class Timetable {
    clock = new Clock();
    calls = []; // { module, cron, scheduledTime }
    held = []; // responses, while isHolding
    isHolding = false;

    // Moves the clock to the start of a later minute, and returns that time.
    skip(minutes = 1) {
        const now = Date.now() + this.clock.offset[0] * 1000;
        const time = (Math.floor(now / 60000) + minutes) * 60000;
        this.clock.advance(Math.ceil((time - now) / 1000));
        return time;
    }

    // The source of a module whose runs report here.
    source(module) {
        return `export default { scheduled({ cron, scheduledTime }, env, ctx) {
            ctx.waitUntil(fetch("${this.url}/" + encodeURIComponent(JSON.stringify({ module: "${module}", cron, scheduledTime }))));
        } };`;
    }

    called(count) {
        return until(`${count} calls`, () => this.calls.length >= count, 50000);
    }

    release() {
        this.isHolding = false;
        for (const res of this.held.splice(0)) res.end();
    }
}

export async function withTimetable(fn) {
    const table = new Timetable();
    try {
        await withUpstream((req, res) => {
            table.calls.push(JSON.parse(decodeURIComponent(req.url.slice(1))));
            if (table.isHolding) table.held.push(res);
            else res.end();
        }, (url) => fn(Object.assign(table, { url })));
    } finally {
        table.clock.remove();
    }
}
