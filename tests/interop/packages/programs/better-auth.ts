import { betterAuth } from "better-auth";

// Without a database, it loads its memory adapter with import().
const auth = betterAuth({
    baseURL: "http://auth.example",
    basePath: "/better-auth",
    secret: "a secret of more than thirty-two characters, for this test only",
    emailAndPassword: { enabled: true },
    rateLimit: { enabled: false },
});

export default { fetch: (request: Request): Promise<Response> => auth.handler(request) };
