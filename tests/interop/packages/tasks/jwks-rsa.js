import jwks from "jwks-rsa";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => (await jwks({ jwksUri: `${mock}/jwks` }).getSigningKey("k")).getPublicKey().length);
