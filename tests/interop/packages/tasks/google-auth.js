import { JWT, OAuth2Client } from "google-auth-library";
import { program } from "./lib/program.js";

export default program(async ({ mock, privateKey }) => {
    const account = new JWT({ email: "gateway@example.com", key: privateKey });
    const signed = (await account.getRequestHeaders("https://api.example/")).get("authorization");
    const client = new OAuth2Client({ clientId: "id", clientSecret: "secret", endpoints: { oauth2TokenUrl: `${mock}/token` } });
    return [JSON.parse(Buffer.from(signed.split(".")[1], "base64url")).iss, (await client.getToken("code")).tokens.access_token];
});
