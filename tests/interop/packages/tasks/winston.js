import { Writable } from "node:stream";
import winston from "winston";
import { program } from "./lib/program.js";

const { combine, errors, json, splat } = winston.format;

export default program(() => new Promise((resolve) => {
    const stream = new Writable({ write: (line) => resolve(JSON.parse(line)) });
    const transports = [new winston.transports.Console(), new winston.transports.Stream({ stream })];
    winston.createLogger({ format: combine(errors(), splat(), json()), defaultMeta: { route: "orders" }, transports }).info("served %s", "ada");
}));
