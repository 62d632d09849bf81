import { Client } from "pg";
import { program } from "./lib/program.js";

export default program(async ({ postgres }) => {
    const client = new Client(postgres);
    await client.connect();
    const { rows } = await client.query("select $1::int + 1 n", [1]);
    await client.end();
    return rows;
});
