// Reference resolution: finds the target of $ref by $id, anchor and JSON pointer. Schemas cannot refer to other
// documents, except to the meta-schemas.

import type { Schema, SchemaObject } from "./check";

declare function require(name: string): unknown;

// A schema with a base URI of its own.
export interface Resource {
    uri: string;
    schema: Schema;
    anchors: Map<string, SchemaObject>;
}

export interface Target {
    schema: Schema;
    resource: Resource;
    anchor?: string;
}

const SCHEMA_MAPS = new Set(["$defs", "definitions", "properties", "patternProperties", "dependencies", "dependentSchemas"]);
const SCHEMA_LISTS = new Set(["items", "prefixItems", "allOf", "anyOf", "oneOf"]);
const VALUES = new Set(["const", "default"]);

const isObject = (value: unknown): value is SchemaObject => typeof value === "object" && value !== null && !Array.isArray(value);

function metaSchemas(is2020: boolean): unknown[] {
    if (!is2020) return [require("ajv/dist/refs/json-schema-draft-07.json")];
    return [
        require("ajv/dist/refs/json-schema-2020-12/schema.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/applicator.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/content.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/core.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/format-annotation.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/meta-data.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/unevaluated.json"),
        require("ajv/dist/refs/json-schema-2020-12/meta/validation.json"),
    ];
}

// Returns the absolute URI and the fragment. The resolver is the one that checked the schema when it was stored.
function split(base: string, reference: string): [uri: string, fragment: string] {
    const [path = "", fragment = ""] = reference.split("#");
    if (path === "") return [base, fragment];
    const resolver = (require("ajv/dist/runtime/uri") as typeof import("ajv/dist/runtime/uri")).default;
    return [resolver.serialize(resolver.parse(resolver.resolve(base, path))), fragment];
}

export class References {
    readonly root: Resource;
    private readonly byUri = new Map<string, Resource>();
    private readonly bySchema = new Map<unknown, Resource>();

    constructor(
        schema: Schema,
        private readonly is2020: boolean,
    ) {
        const anonymous = this.add("", schema);
        this.index(schema, anonymous);
        this.root = this.resourceOf(schema, anonymous);
    }

    private add(uri: string, schema: Schema): Resource {
        const resource = { uri, schema, anchors: new Map<string, SchemaObject>() };
        this.byUri.set(uri, resource);
        this.bySchema.set(schema, resource);
        return resource;
    }

    private index(schema: unknown, outer: Resource): void {
        if (!isObject(schema)) return;
        const [uri, fragment] = split(outer.uri, typeof schema.$id === "string" ? schema.$id : "");
        const resource = uri === outer.uri ? outer : this.add(uri, schema);
        for (const anchor of [fragment, schema.$anchor, schema.$dynamicAnchor])
            if (typeof anchor === "string" && anchor !== "") resource.anchors.set(anchor, schema);
        for (const [keyword, value] of Object.entries(schema)) {
            const isGroup = Array.isArray(value) ? SCHEMA_LISTS.has(keyword) : SCHEMA_MAPS.has(keyword);
            if (isGroup) for (const member of Object.values(value ?? {})) this.index(member, resource);
            else if (!VALUES.has(keyword)) this.index(value, resource);
        }
    }

    resourceOf(schema: unknown, outer: Resource): Resource {
        return this.bySchema.get(schema) ?? outer;
    }

    private find(uri: string): Resource | undefined {
        if (this.byUri.has(uri)) return this.byUri.get(uri);
        const metas = metaSchemas(this.is2020);
        for (const meta of metas) if (!this.bySchema.has(meta)) this.index(meta, this.root);
        return uri === "http://json-schema.org/schema" ? this.bySchema.get(metas[0]) : this.byUri.get(uri);
    }

    private follow(from: Resource, pointer: string): Target | undefined {
        let resource = from;
        let schema: unknown = from.schema;
        for (const part of pointer === "/" ? [] : pointer.split("/").slice(1)) {
            schema = (schema as SchemaObject | null | undefined)?.[decodeURIComponent(part).replaceAll("~1", "/").replaceAll("~0", "~")];
            resource = this.resourceOf(schema, resource);
        }
        return schema === undefined ? undefined : { schema: schema as Schema, resource };
    }

    // Returns undefined if there is no such schema.
    resolve(base: Resource, reference: string): Target | undefined {
        const [uri, fragment] = split(base.uri, reference);
        const resource = this.find(uri);
        if (resource === undefined) return undefined;
        if (fragment === "" || fragment.startsWith("/")) return this.follow(resource, fragment);
        const schema = resource.anchors.get(fragment);
        return schema && { schema, resource, anchor: fragment };
    }
}
