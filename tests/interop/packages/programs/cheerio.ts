import { load } from "cheerio";

export default {
    async fetch(request: Request): Promise<Response> {
        const $ = load(await (await fetch(`${request.headers.get("x-mock")}/page`)).text());
        $("a").attr("href", "/new");
        return Response.json({ links: $.html().split('href="/new"').length - 1 });
    },
};
