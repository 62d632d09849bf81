// Counts visits per page, and turns the counts into a report once a day.
import type { Program } from "dgate";
import { counter, histogram } from "dgate/metrics";
import { get, increment, list, put } from "dgate/storage";

const PAGES = ["home", "pricing", "docs"];

const visits = counter("visits_total", { labels: ["page"] });
const reportSize = histogram("report_pages", { buckets: [1, 2, 3] });

export default {
    async fetch(request) {
        const [, action, page = ""] = new URL(request.url).pathname.split("/");
        if (action === "report") return Response.json(get("report"));
        if (!PAGES.includes(page)) return new Response("unknown page\n", { status: 404 });
        visits.inc({ page });
        return new Response(`${await increment(`visits/${page}`)}\n`);
    },

    async scheduled() {
        const report: Record<string, number> = {};
        for (const { key, value } of list({ prefix: "visits/" })) {
            const count = Number(value);
            report[key.slice("visits/".length)] = count;
            await increment(key, -count); // keeps visits that arrive meanwhile
        }
        await put("report", report);
        reportSize.observe(Object.keys(report).length);
    },
} satisfies Program;
