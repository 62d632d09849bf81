import Joi from "joi";
import { program } from "./lib/program.js";

const user = Joi.object({ name: Joi.string().min(2).required(), mail: Joi.string().email(), age: Joi.number().integer() });

export default program(() => [user.validate({ name: "ada", mail: "ada@example.com", age: "36" }), user.validate({ name: "a" }).error.message]);
