import { evaluate } from "@marcbachmann/cel-js";
import { program } from "./lib/program.js";

export default program(() => evaluate("'a' in user.roles && user.name.startsWith('x')", { user: { roles: ["a"], name: "xy" } }));
