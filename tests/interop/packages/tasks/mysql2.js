import { createConnection } from "mysql2/promise";
import { program } from "./lib/program.js";

export default program(async ({ mysql }) => {
    const connection = await createConnection({ ...mysql, disableEval: true });
    const [rows] = await connection.query("select 1 n");
    await connection.end();
    return rows;
});
