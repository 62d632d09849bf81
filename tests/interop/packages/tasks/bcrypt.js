import bcrypt from "bcryptjs";
import { program } from "./lib/program.js";

export default program(() => bcrypt.hash("pw", "$2b$12$abcdefghijklmnopqrstuu"));
