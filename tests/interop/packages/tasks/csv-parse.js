import { parse } from "csv-parse";
import { Readable } from "node:stream";
import { program } from "./lib/program.js";

export default program(() => Readable.fromWeb(new Response('name,note\nada,"a, b"\nbob,é\n').body).pipe(parse({ columns: true })).toArray());
