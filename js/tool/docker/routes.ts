// The routes of a table, with the resources that each needs.
import type { Fields } from "../import/model";
import { attempt, Report, Untranslatable } from "../import/report";
import { Credentials } from "../import/sites/credentials";
import { withEscapeRules } from "../import/sites/escapes";
import { type Pattern, patternOf } from "../import/sites/patterns";
import { settingsOf } from "../import/sites/settings";
import { present } from "../import/sites/yaml";
import type { Resources } from "./host";
import { Names } from "./names";
import { titleOf } from "./routers";
import { expandSite } from "./site_labels";
import { claimFields, sourceTag } from "./stored";
import { OTHER_HOSTS, type Row } from "./table";

/** Resources that the gateway accepts or rejects together. */
export interface Part {
    container: string;
    title: string;
    host: string;
    resources: Resources;
    /** What takes their place after a rejection. */
    fallback?: Part;
    problem?: string;
}

export interface Place {
    host: string;
    listener?: string;
    /** Whether a route for only plain HTTP redirects HTTPS. */
    separatesSchemes: boolean;
}

/** Labels have no environment, so values stay. Those of request headers become secrets, which viewers cannot read. */
class LiteralCredentials extends Credentials {
    constructor(readonly route: string) {
        super(new Report());
    }

    override variable(_at: string, _label: string, value: string): string {
        return value;
    }

    override secret(_at: string, _label: string, data: string): string {
        const name = `${this.route}:${this.secrets.length + 1}`;
        this.secrets.push({ name, data });
        return name;
    }
}

function responding(status: number): Resources {
    return { routes: [{ guards: true, policies: { respond: { status } } }] };
}

function forwarding(row: Row, pattern: Pattern, name: string): Resources {
    const credentials = new LiteralCredentials(name);
    const settings = settingsOf(row.branches[0].handling, pattern, { credentials, report: credentials.report });
    const { access, auth, cors, compress, rewrite, stripPath, requestHeaders: request, responseHeaders: response } = settings;
    const guards = access || auth ? expandSite("http://guards", { name, access, auth }) : { routes: [{}] };
    const [route]: Fields[] = guards.routes;
    const policies = present({ ...(route.policies as Fields), cors, compress, rewrite, headers: present({ request, response }) });
    return {
        ...guards,
        routes: [{ guards: route.guards, policies, stripPath, preserveHost: row.router.preservesHost }],
        secrets: credentials.secrets,
    };
}

/** Its one route lacks the fields that match requests. */
function actionOf(row: Row, pattern: Pattern, name: string, place: Place): Resources {
    const { behavior, router, scheme } = row;
    if ("redirectsTo" in behavior) {
        if (behavior.redirectsTo === 443 && !place.listener)
            return { routes: [{ redirectHttps: true, policies: { respond: { status: 404 } } }] };
        return { routes: [{ policies: { redirect: { scheme: "https", port: behavior.redirectsTo, status: 307 } } }] };
    }
    if ("closed" in behavior || router.service === undefined) return responding(503);
    const {
        routes,
        collections = [],
        documents = [],
        secrets = [],
    } = "site" in behavior ? behavior.site : forwarding(row, pattern, name);
    const redirect = scheme === "http" && place.separatesSchemes ? { scheme: "http", status: 307 } : undefined;
    return {
        routes: [
            { ...routes[0], service: router.service.name, policies: present({ ...(routes[0].policies as Fields), redirect }) },
        ],
        services: [{ ...router.service, tags: [sourceTag(router)] }],
        collections,
        documents,
        secrets,
    };
}

function partOf(row: Row, match: Fields, action: Resources | Untranslatable, { host }: Place): Part {
    const part = (resources: Resources, fields: Fields, fallback?: Part): Part => ({
        container: row.router.source,
        title: titleOf(row.router.claim),
        host,
        resources: { ...resources, routes: [{ ...resources.routes[0], ...fields }] },
        fallback,
    });
    // If the gateway rejects even the pattern, only a wider one keeps the requests from other routes.
    const wide = { ...match, paths: ["~.*"], order: match.order ?? "999999", description: undefined };
    const widest = row.router.claim.isGuarded ? part(responding(503), wide) : undefined;
    const closed = part(responding(503), match, widest);
    return action instanceof Untranslatable ? { ...closed, problem: action.reason } : part(action, match, closed);
}

export function partsOf(rows: Row[], place: Place): Part[] {
    const { host, listener } = place;
    const names = new Names();
    const patterns: Pattern[] = [];
    const isRanked = rows.some((row) => row.hostTests.length > 0);
    const rules = withEscapeRules(rows);
    return rules.map((rule, i) => {
        // A rule that rejects escapes precedes the row that it is for.
        const row = ("router" in rule ? rule : rules[i + 1]) as Row;
        const { claim } = row.router;
        const found = attempt(() => patternOf(rule, patterns, isRanked));
        const pattern =
            found instanceof Untranslatable ? patternOf({ path: rule.path, branches: [] }, patterns, isRanked) : found;
        patterns.push(pattern);
        const name = names.take([claim.site ? "site" : claim.name, host, ...(listener ? [listener] : [])].join("@"));
        const match = {
            name,
            hosts: host === OTHER_HOSTS ? undefined : [host],
            listeners: listener && [listener],
            paths: [pattern.text],
            methods: ["*"],
            // More conditions would outrank the order, so each route gets one.
            when: isRanked ? { headers: { Host: { regex: `${row.hostTests.join("")}.*`, ignoreCase: true } } } : undefined,
            order: pattern.kind === "regex" ? String(i).padStart(6, "0") : undefined,
            ...(row.scheme === "https" && { redirectHttps: true }),
            ...claimFields(row.router),
        };
        if (rule !== row) return partOf(row, match, responding(400), place);
        return partOf(
            row,
            match,
            found instanceof Untranslatable ? found : attempt(() => actionOf(row, pattern, name, place)),
            place,
        );
    });
}
