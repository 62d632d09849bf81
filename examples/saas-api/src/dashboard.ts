// Joins the tenant's orders and invoices. A part whose service fails is null.
import { middleware } from "dgate";
import type { Tenant } from "./tenant";

export default middleware(async (request, _next, ctx) => {
    if (request.method !== "GET") return ctx.reject(405, "method_not_allowed", "use GET", { Allow: "GET" });
    const tenant = ctx.get<Tenant>("tenant")!;
    const part = async (service: string, path: string): Promise<unknown> => {
        const response = await ctx.fetchService(service, path, { headers: { "X-DGate-Caller": tenant.id } });
        return response.ok ? response.json() : null;
    };
    const [orders, invoices] = await Promise.all([part(tenant.shard, "/v1/orders"), part("billing", "/invoices")]);
    return Response.json({ orders, invoices });
});
