import { argon2idAsync } from "@noble/hashes/argon2.js";
import { program } from "./lib/program.js";

export default program(async () => (await argon2idAsync("pw", "saltsaltsalt", { t: 2, m: 19456, p: 1 }))[0]);
