import jsonata from "jsonata";
import { program } from "./lib/program.js";

const total = jsonata("$sum(items[price > 1].(price * n))");

export default program(async ({ mock }) => total.evaluate(await (await fetch(`${mock}/items`)).json()));
