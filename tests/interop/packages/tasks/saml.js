import { SAML } from "@node-saml/node-saml";
import { inflateRawSync } from "node:zlib";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const saml = new SAML({ callbackUrl: `${mock}/callback`, entryPoint: `${mock}/sso`, issuer: "sp", idpCert: "AAAA" });
    const sent = new URL(await saml.getAuthorizeUrlAsync("", undefined, {})).searchParams.get("SAMLRequest");
    return /<saml:Issuer.*Issuer>/.exec(inflateRawSync(Buffer.from(sent, "base64")).toString())[0];
});
