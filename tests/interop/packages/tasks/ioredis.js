import Redis from "ioredis";
import { program } from "./lib/program.js";

export default program(async ({ redis }) => {
    const client = new Redis(redis);
    await client.set("a", "b");
    const value = await client.get("a");
    client.disconnect();
    return value;
});
