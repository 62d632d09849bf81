import page from "./lib/page.html";
import { program } from "./lib/program.js";

export default program(() => new Response(page));
