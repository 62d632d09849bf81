import { program } from "./lib/program.js";

export default program(() => new HTMLRewriter().on("a", { element: (a) => void a.setAttribute("href", "/new") }).transform(new Response("<a href=/old>x</a>")));
