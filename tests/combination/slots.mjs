// The routes of the test. A slot's features change all the time, but not whether it is guarded or
// on listeners. So the invariants hold for every version of its route.
export const NUMBERED = 12;

const numbered = Array.from({ length: NUMBERED }, (_, n) => ({
    name: `r${n}`, guarded: n % 2 === 0, onListeners: n % 3 === 2, next: `r${(n + 3) % NUMBERED}`,
}));

// next is the slot that its subrequests go to. target fixes the feature that responds.
export const SLOTS = [
    ...numbered,
    // A guarded prefix inside an open one. Neither is ever deleted.
    { name: 'site', guarded: false, target: 'service', permanent: true },
    { name: 'admin', prefix: '/site/admin', isInner: true, guarded: true, target: 'service', permanent: true },
    { name: 'llm', guarded: true, target: 'llm' },
    { name: 'tools', guarded: true, target: 'mcpTools' },
    { name: 'mcp', guarded: true, target: 'mcpServer' },
].map((slot) => ({ prefix: `/${slot.name}`, next: 'r1', onListeners: false, ...slot }));

export const slotNamed = (name) => SLOTS.find((slot) => slot.name === name);

export const SERVICES = ['s0', 's1', 's2', 's3', 'team/shared'];
