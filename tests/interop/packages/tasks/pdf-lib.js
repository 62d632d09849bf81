import { PDFDocument } from "pdf-lib";
import { program } from "./lib/program.js";

export default program(async () => {
    const made = await PDFDocument.create();
    made.setTitle("Invoice");
    made.addPage([200, 100]).drawText("Total: 42");
    const read = await PDFDocument.load(await made.save());
    return [read.getTitle(), read.getPage(0).getSize()];
});
