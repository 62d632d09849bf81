import { initTRPC } from "@trpc/server";
import { fetchRequestHandler } from "@trpc/server/adapters/fetch";
import { z } from "zod";

const t = initTRPC.create({ isDev: false });
const router = t.router({
    greet: t.procedure.input(z.object({ name: z.string() })).query(({ input }) => `hello ${input.name}`),
    double: t.procedure.input(z.number()).mutation(({ input }) => 2 * input),
});

export default { fetch: (req: Request): Promise<Response> => fetchRequestHandler({ endpoint: "/trpc", req, router }) };
