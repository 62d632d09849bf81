import { parseStringPromise } from "xml2js";
import { program } from "./lib/program.js";

export default program(() => parseStringPromise("<a><b>1</b></a>"));
