// The modules of a route or namespace: their list, and a form for the options of each built-in one.
import { useRef } from 'preact/hooks';
import type { Fields, Json } from './api.js';
import { Field, isWithin, SchemaFields, type FieldProps } from './form.js';
import { builtinModulesOf, isMap, type Schema } from './schema.js';

interface Props extends Omit<FieldProps, 'set' | 'value'> {
    /** The whole resource, and its schema. */
    resource: Fields;
    resourceSchema: Schema;
    setResource: (value: Fields) => void;
}

/** Returns the kind of resource that the option at a path such as ".targets[0].service" names. */
function referenceAt(schema: Schema, path: string): string | undefined {
    let found: Schema | undefined = schema;
    for (const part of path.match(/\[\d+\]|[^.[]+/g) ?? []) found = part.startsWith('[') ? found?.items : found?.properties?.[part];
    return (found?.items ?? found)?.['x-reference'];
}

function withField(fields: Fields, name: string, value: Json | undefined): Fields {
    const next = { ...fields };
    if (value === undefined) delete next[name];
    else next[name] = value;
    return next;
}

export function ModulesField({ resource, resourceSchema, setResource, ...p }: Props) {
    const builtins = builtinModulesOf(resourceSchema.properties?.moduleOptions);
    const options = resource.moduleOptions ?? {};
    const names = Array.isArray(resource.modules) ? resource.modules.map(String) : [];
    const forms = isMap(options) ? names.flatMap((name, i) => (builtins.has(name) ? [{ name, path: `modules[${i}].options`, schema: builtins.get(name)! }] : [])) : [];
    const all = options as Fields;
    return (
        <>
            <Field {...p} value={resource.modules} set={v => setResource(withField(resource, 'modules', v))} suggest={path => [...p.suggest?.(path) ?? [], ...builtins.keys()]}
                problems={p.problems.filter(e => !forms.some(f => isWithin(e.path, f.path)))} />
            {forms.map(({ name, path, schema }) => (
                <fieldset class="group on" key={name}>
                    <legend>{name}</legend>
                    <p class="about">{schema.description}</p>
                    {p.problems.filter(e => e.path === path).map(e => <p class="error" role="alert">{e.error}</p>)}
                    <SchemaFields problems={p.problems} namespace={p.namespace} readonly={p.readonly} schema={schema} path={path} value={(all[name] ?? {}) as Fields}
                        suggest={at => p.suggest?.(referenceAt(schema, at.slice(path.length)) ?? '') ?? []}
                        set={v => setResource({ ...resource, moduleOptions: { ...all, [name]: v } })} />
                </fieldset>
            ))}
        </>
    );
}

/** The options of the other modules, as JSON. */
export function OtherOptionsField(p: FieldProps) {
    const builtins = builtinModulesOf(p.schema);
    const kept = useRef<Fields>({}); // while the text is invalid
    const part = (isBuiltin: boolean): Fields => Object.fromEntries(Object.entries(p.value as Fields).filter(([name]) => builtins.has(name) === isBuiltin));
    if (isMap(p.value)) kept.current = part(true);
    const others = !isMap(p.value) ? p.value : Object.keys(part(false)).length > 0 ? part(false) : undefined;
    const merge = (v: Json | undefined) => (Object.keys(kept.current).length > 0 && (v === undefined || v === null || isMap(v)) ? { ...kept.current, ...v } : v);
    return <Field {...p} value={others} set={v => p.set(merge(v))} />;
}
