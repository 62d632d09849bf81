// The policies whose section compiles to a module, by name. Their schemas set is_compiled.
import { compileRequests } from "./requests";

export const GENERATORS: Record<string, (section: object) => object> = {
    validate: compileRequests,
};
