import fetch from "node-fetch";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const redirected = await fetch(`${mock}/moved`, { method: "POST", body: JSON.stringify({ a: 1 }), headers: { "Content-Type": "application/json" } });
    return [redirected.redirected, await redirected.json(), await (await fetch(`${mock}/gzip`)).text()];
});
