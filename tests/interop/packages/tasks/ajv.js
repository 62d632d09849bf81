import Ajv from "ajv";
import { program } from "./lib/program.js";

const validate = new Ajv().compile({ type: "object", required: ["a"] });

export default program(() => [validate({ a: 1 }), validate({})]);
