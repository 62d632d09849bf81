import { neon, neonConfig } from "@neondatabase/serverless";
import { program } from "./lib/program.js";

export default program(({ mock }) => {
    neonConfig.fetchEndpoint = `${mock}/neon`;
    return neon("postgres://user:password@127.0.0.1/app")`select 1 n`;
});
