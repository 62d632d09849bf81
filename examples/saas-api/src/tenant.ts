// The guard: takes the tenant from a JWT, and sends the request to the shard of its plan.
import { middleware } from "dgate";
import { verifyJwt, type JwtError } from "dgate/crypto";

interface Plan {
    shard: string; // the name of a service
    rate: string;
}

// What later modules get from ctx.get("tenant").
export interface Tenant extends Plan {
    id: string;
}

export default middleware((request, next, ctx) => {
    const token = /^Bearer (.+)$/i.exec(request.headers.get("Authorization") ?? "")?.[1];
    if (token === undefined) return ctx.reject(401, "token_required", "send a bearer token");

    let claims: { tenant?: unknown; plan: string };
    try {
        claims = verifyJwt(token, ctx.env.JWT_SECRET, { algorithms: ["HS256"], audience: "api" }).payload;
    } catch (error) {
        return ctx.reject(401, "token_invalid", `the token failed the check: ${(error as JwtError).reason}`);
    }
    const plan = new Map(Object.entries<Plan>(ctx.options.plans)).get(claims.plan);
    if (typeof claims.tenant !== "string" || plan === undefined) return ctx.reject(403, "tenant_unknown", "the token names no tenant with a plan");

    // The shard gets the tenant in X-DGate-Caller, and needs no token.
    ctx.setCaller({ id: claims.tenant, groups: [claims.plan] });
    ctx.set("tenant", { id: claims.tenant, ...plan });
    request.headers.delete("Authorization");
    return next(request, { service: plan.shard });
});
