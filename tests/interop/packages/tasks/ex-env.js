import { env } from "cloudflare:workers";
import { program } from "./lib/program.js";

export default program(() => typeof env);
