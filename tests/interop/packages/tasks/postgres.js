import postgres from "postgres";
import { program } from "./lib/program.js";

export default program((peers) => postgres(peers.postgres)`select 2 n`);
