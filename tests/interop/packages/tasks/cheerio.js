import { load } from "cheerio";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const $ = load(await (await fetch(`${mock}/page`)).text());
    $("a").attr("href", "/new");
    return $.html().length;
});
