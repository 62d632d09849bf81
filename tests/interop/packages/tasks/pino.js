import pino from "pino";
import { program } from "./lib/program.js";

export default program(() => {
    const lines = [];
    const log = pino({ timestamp: false, browser: { write: (line) => lines.push(line) } });
    log.child({ route: "orders" }).info({ id: 7 }, "served %s", "ada");
    log.debug("below the level");
    return lines;
});
