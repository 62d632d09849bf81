// Limits each tenant to the rate of its plan. A write counts as five reads.
import { limit, middleware } from "dgate";
import type { Tenant } from "./tenant";

export default middleware(async (request, next, ctx) => {
    const tenant = ctx.get<Tenant>("tenant")!;
    const cost = request.method === "GET" || request.method === "HEAD" ? 1 : 5;
    const { success, remaining, retryAfter } = await limit(`tenant:${tenant.id}`, tenant.rate, { cost });
    if (!success) return ctx.reject(429, "plan_limit", `your plan allows ${tenant.rate}`, { "Retry-After": String(retryAfter) });

    const response = await next(request);
    response.headers.set("RateLimit-Remaining", String(remaining));
    return response;
});
