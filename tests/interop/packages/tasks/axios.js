import axios from "axios";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => (await axios.post(`${mock}/echo`, { a: 1 }, { timeout: 30000 })).data);
