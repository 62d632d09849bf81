import * as client from "openid-client";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const config = await client.discovery(new URL(mock), "id", "secret", undefined, { execute: [client.allowInsecureRequests] });
    return (await client.clientCredentialsGrant(config)).access_token;
});
