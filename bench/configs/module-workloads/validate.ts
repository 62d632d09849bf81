// A program that DGate, Bun and workerd all run: it validates a POST with zod, and forwards what the schema knows.
import * as z from "zod";
import { upstreamUrl } from "./common";

const Item = z.object({ id: z.number(), title: z.string(), price: z.number(), cost: z.number(), inStock: z.boolean(), updated: z.string(), tags: z.array(z.string()) });
const Page = z.object({ items: z.array(Item) });

export async function validate(request: Request): Promise<Response> {
    const { success, data } = Page.safeParse(await request.json());
    if (!success) return new Response("no", { status: 400 });
    return fetch(upstreamUrl(request), { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(data) });
}
