// Edits of a server's data.mdb. They are made in place, so a running server sees them too.
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

export const storeFile = (gateway) => join(gateway.config.storage.dir, 'data.mdb');

// Replaces a text by another of the same length.
export function alter(gateway, from, to) {
    const before = readFileSync(storeFile(gateway), 'latin1');
    assert.ok(before.includes(from), `the store has no ${from}`);
    writeFileSync(storeFile(gateway), before.replaceAll(from, to), { encoding: 'latin1', flag: 'r+' });
}

// Returns where the copies of a record are. In LMDB, the sizes of the value and the key precede the key.
export function findRecord(bytes, key) {
    const found = [];
    for (let at = bytes.indexOf(key); at >= 0; at = bytes.indexOf(key, at + 1)) {
        if (bytes.readUInt16LE(at - 2) !== key.length) continue;
        const size = bytes.readUInt32LE(at - 8);
        const isOverflow = bytes.readUInt16LE(at - 4) === 1;
        if (size > 0 && size < bytes.length) found.push({ key: at, size, value: isOverflow ? bytes.readUInt32LE(at + key.length) * pageSize(bytes) + 16 : at + key.length });
    }
    assert.ok(found.length > 0, `the store has no ${key}`);
    return found;
}

export const pageSize = (bytes) => bytes.readUInt32LE(40);

// Makes the checksums count as outdated, as after a change by an earlier release.
export function unseal(gateway) {
    const bytes = readFileSync(storeFile(gateway));
    for (const { value } of findRecord(bytes, 'sum\0')) bytes[value] ^= 1;
    writeFileSync(storeFile(gateway), bytes);
}

// Returns the numbers of the used pages by kind, such as "entries leaf". The layout is that of src/state/store/store_page.h.
export function usedPages(bytes) {
    const size = pageSize(bytes);
    const pages = { meta: [0, 1] };
    const add = (kind, number) => (pages[kind] ??= []).push(number);
    function walk(table, number) {
        const start = number * size;
        const isBranch = bytes.readUInt16LE(start + 10) === 1;
        add(`${table} ${isBranch ? 'branch' : 'leaf'}`, number);
        for (let at = start + 16; at < start + bytes.readUInt16LE(start + 12); at += 2) {
            const node = start + bytes.readUInt16LE(at);
            const data = node + 8 + bytes.readUInt16LE(node + 6);
            if (isBranch) walk(table, bytes.readUInt32LE(node));
            else if (table === 'tables') walkTree(bytes.toString('latin1', node + 8, data), data);
            else if (bytes.readUInt16LE(node + 4) === 1) addValue(table, bytes.readUInt32LE(data), bytes.readUInt32LE(node));
        }
    }
    function addValue(table, first, length) {
        add(`${table} overflow`, first);
        for (let i = 1; (i + 1) * size <= 16 + length; i++) add(`${table} continuation`, first + i);
    }
    function walkTree(table, at) {
        if (bytes.readInt32LE(at + 40) >= 0) walk(table, bytes.readUInt32LE(at + 40));
    }
    const meta = bytes.readUInt32LE(144) > bytes.readUInt32LE(size + 144) ? 0 : size;
    walkTree('free', meta + 40);
    walkTree('tables', meta + 88);
    return pages;
}

// Writes bytes at an offset of the file.
export function overwrite(gateway, offset, bytes) {
    const fd = openSync(storeFile(gateway), 'r+');
    writeSync(fd, bytes, 0, bytes.length, offset);
    closeSync(fd);
}
