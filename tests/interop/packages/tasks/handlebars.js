import Handlebars from "handlebars";
import { program } from "./lib/program.js";

// A template compiles at its first use, which must be in top-level code.
const list = Handlebars.compile("{{#each names}}<li>{{this}}</li>{{/each}}");
list({});

export default program(() => list({ names: ["ada", "<b>"] }));
