import { createClient } from "@supabase/supabase-js";

export default {
    async fetch(request: Request): Promise<Response> {
        const options = { auth: { persistSession: false, autoRefreshToken: false } };
        const client = createClient(String(request.headers.get("x-mock")), "key", options);
        return Response.json((await client.from("users").select("name").eq("id", 7)).data);
    },
};
