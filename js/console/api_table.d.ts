// The module API for the editor's completion. api_table.mjs generates it from js/types at build time.
declare module 'dgate-api-table' {
    export interface Member {
        name: string;
        kind: 'method' | 'property' | 'function' | 'constant' | 'class' | 'type';
        /** The signature or the type, as declared. */
        detail: string;
        doc?: string;
        /** The scope of its value or of its result. */
        type?: string;
        /** The result is a promise of that type. */
        async?: boolean;
    }
    /** Members by scope: a type's name, "module:NAME", "static:CLASS" or "global". */
    const scopes: Record<string, Member[] | undefined>;
    export default scopes;
}
