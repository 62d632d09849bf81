import { beforeEach, describe, expect, it, metrics, route, scheduled, storage } from "dgate/test";
import * as visits from "./visits";

const site = route(visits);

describe("visits", () => {
    beforeEach(() => metrics.clear());

    it("counts the visits of known pages", async () => {
        for (const page of ["home", "home", "docs", "other"]) await site.get(`/visit/${page}`);
        expect(await metrics.value("visits_total", { page: "home" })).toBe(2);
        expect(await metrics.value("visits_total")).toBe(3);
    });

    it("moves the counts into the report", async () => {
        await site.get("/visit/home");
        await scheduled(visits, { cron: "0 0 * * *" });
        expect((await site.get("/report")).json()).toEqual({ home: 1 });
        expect(storage.get("visits/home")).toBe(0);
        expect(await metrics.value("visits_total")).toBe(1);
        expect(await metrics.value("report_pages")).toBe(1);
    });
});
