import { program } from "./lib/program.js";

export default program((peers, request) => typeof request.cf.tlsVersion);
