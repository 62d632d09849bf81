// Access to JSON values. A list or object is either an ordinary one, or a view of a large body's tape.

import { View } from "./tape";

export type Key = string | number;

// An array, or the view of a list.
export interface List {
    readonly length: number;
}

export interface Names {
    readonly length: number;
    at(index: number): string | undefined;
}

export const isList = (value: unknown): value is List => (value instanceof View ? value.isList : Array.isArray(value));

export const isEmptyView = (value: unknown): boolean => value instanceof View && value.length === 0;

export const memberOf = (holder: object, key: Key): unknown => (holder instanceof View ? holder.get(key) : (holder as Record<Key, unknown>)[key]);

// Returns holder[key], which was value. Coercion may have replaced it, but not on a tape.
export const reread = (value: unknown, holder: object, key: Key): unknown => (holder instanceof View ? value : (holder as Record<Key, unknown>)[key]);

export const hasMember = (object: object, name: string): boolean => (object instanceof View ? object.has(name) : Object.hasOwn(object, name));

export const namesOf = (object: object): Names => (object instanceof View ? object : Object.keys(object));

// The same for all views of a list or object that is not empty.
export const identityOf = (value: object): unknown => (value instanceof View ? value.position : value);
