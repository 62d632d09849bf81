import * as Sentry from "@sentry/cloudflare";

let dsn = "";

const program = Sentry.withSentry(() => ({ dsn }), {
    async fetch(request: Request): Promise<Response> {
        Sentry.setTag("path", new URL(request.url).pathname);
        await new Promise((done) => setTimeout(done, 5));
        Sentry.captureException(new RangeError("reported"));
        await Sentry.flush(5000);
        return fetch(`${request.headers.get("x-mock")}/last-event`);
    },
});

export default {
    fetch(request: Request, env: object, ctx: object): Promise<Response> {
        dsn = `${request.headers.get("x-mock")?.replace("//", "//key@")}/1`;
        return program.fetch(request, env, ctx);
    },
};
