import { newEnforcer, newModelFromString, StringAdapter } from "casbin";
import { program } from "./lib/program.js";

const MODEL = `[request_definition]
r = sub, obj, act
[policy_definition]
p = sub, obj, act
[role_definition]
g = _, _
[policy_effect]
e = some(where (p.eft == allow))
[matchers]
m = g(r.sub, p.sub) && keyMatch2(r.obj, p.obj) && r.act == p.act`;

export default program(async () => {
    const enforcer = await newEnforcer(newModelFromString(MODEL), new StringAdapter("p, admin, /o/:id, GET\ng, a, admin"));
    return [await enforcer.enforce("a", "/o/1", "GET"), await enforcer.enforce("b", "/o/1", "GET")];
});
