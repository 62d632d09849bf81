import { Reader } from "mmdb-lib";
import { Buffer } from "node:buffer";
import database from "./lib/countries.bin";
import { program } from "./lib/program.js";

const reader = new Reader(Buffer.from(database));

export default program(() => reader.get("1.2.3.4"));
