import { XMLParser } from "fast-xml-parser";
import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const parser = new XMLParser({ removeNSPrefix: true, ignoreAttributes: false });
    const items = parser.parse(await (await fetch(`${mock}/soap`)).text()).Envelope.Body.item;
    return [items.length, items[0]];
});
