import { fromBinary, fromJson, toBinary, toJson } from "@bufbuild/protobuf";
import { StructSchema } from "@bufbuild/protobuf/wkt";
import { program } from "./lib/program.js";

export default program(() => {
    const bytes = toBinary(StructSchema, fromJson(StructSchema, { a: [1, "é"] }));
    return toJson(StructSchema, fromBinary(StructSchema, bytes));
});
