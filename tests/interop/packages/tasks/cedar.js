import { initSync, isAuthorized } from "@cedar-policy/cedar-wasm/web";
import module from "../node_modules/@cedar-policy/cedar-wasm/web/cedar_wasm_bg.wasm";
import { program } from "./lib/program.js";

initSync({ module });

export default program(() => isAuthorized({
    principal: { type: "User", id: "a" },
    action: { type: "Action", id: "read" },
    resource: { type: "Document", id: "1" },
    context: {},
    policies: { staticPolicies: "permit(principal, action, resource);" },
    entities: [],
}));
