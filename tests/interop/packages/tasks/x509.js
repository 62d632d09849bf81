import "reflect-metadata";
import { X509Certificate, X509CertificateGenerator } from "@peculiar/x509";
import { program } from "./lib/program.js";

const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

export default program(async () => {
    const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
    const made = await X509CertificateGenerator.createSelfSigned({ serialNumber: "01", name: "CN=ada", signingAlgorithm, keys });
    const read = new X509Certificate(made.toString("pem"));
    return [read.subject, await read.verify({ signatureOnly: true })];
});
