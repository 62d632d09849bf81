import { Client } from "ldapts";
import { program } from "./lib/program.js";

export default program(async ({ ldap }) => {
    const client = new Client({ url: `ldap://${ldap.host}:${ldap.port}` });
    await client.bind("cn=app,dc=test", ldap.password);
    await client.unbind();
    return "bound";
});
