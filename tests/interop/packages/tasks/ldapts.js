import { Client } from "ldapts";
import { program } from "./lib/program.js";

export default program(async ({ ldap }) => {
    await new Client({ url: ldap }).bind("cn=a", "pw");
    return "bound";
});
