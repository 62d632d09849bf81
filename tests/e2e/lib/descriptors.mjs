// The open file descriptors of a running process.
import { readdirSync, readlinkSync } from 'node:fs';

/** Returns { path, target } for each, such as { path: '/proc/7/fd/3', target: 'socket:[12]' }. */
export function descriptorsOf(pid) {
    return readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
        const path = `/proc/${pid}/fd/${fd}`;
        try {
            return [{ path, target: readlinkSync(path) }];
        } catch (error) {
            if (error.code === 'ENOENT') return []; // closed since the listing
            throw error;
        }
    });
}

export const openFilesOf = (pid) => descriptorsOf(pid).map(({ target }) => target);
