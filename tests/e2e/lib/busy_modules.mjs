// Modules that use CPU time, and load for them.
import assert from 'node:assert/strict';

export const loop = (name, count) => `export function ${name}(): number {
    let x = 0;
    for (let i = 0; i < ${count}; i++) x = (x * 31 + i) % 1000003;
    return x;
}\n`;
export const handler = (value) => `export default { async fetch() {\n    await null;\n    return new Response(String(${value}));\n} };\n`;

export async function underLoad(send, fn) {
    let isDone = false;
    await send();
    const load = async () => {
        while (!isDone) assert.equal((await send()).status, 200);
    };
    return (await Promise.all([fn().finally(() => (isDone = true)), load()]))[0];
}
