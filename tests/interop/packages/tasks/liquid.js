import { Liquid } from "liquidjs";
import { program } from "./lib/program.js";

export default program(() => new Liquid().parseAndRender("{{ a | upcase }} {{ day | date: '%B' }}", { a: "x", day: "2020-02-10" }));
