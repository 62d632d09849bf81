import { Redis } from "@upstash/redis/cloudflare";
import { program } from "./lib/program.js";

export default program(({ mock }) => new Redis({ url: `${mock}/upstash`, token: "token", enableTelemetry: false }).incr("a"));
