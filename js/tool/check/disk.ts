// The file system as the type checker sees it. The compiler process cannot read files, so a lookup
// of an unknown path fails for now, and dgate-runtime supplies the path for the next attempt.

export interface DiskFile {
    real: string; // without symbolic links
    text?: string; // absent for a folder
}

export class Disk {
    readonly needs = new Set<string>();
    readonly #known = new Map<string, DiskFile | null>();
    readonly #resolved = new Map<string, unknown>();
    #misses = 0;

    add(files: Record<string, DiskFile | null>): void {
        this.needs.clear();
        for (const [path, file] of Object.entries(files)) {
            this.#known.set(path, file);
            if (file !== null) this.#known.set(file.real, file);
        }
    }

    #find(path: string): DiskFile | null | undefined {
        const file = this.#known.get(path);
        if (file === undefined) {
            this.needs.add(path);
            this.#misses++;
        }
        return file;
    }

    read(path: string): string | undefined {
        return this.#find(path)?.text;
    }

    // An unknown folder counts as present, so that the files in it are requested in the same round.
    hasFolder(path: string): boolean {
        return this.#find(path) !== null;
    }

    realPath(path: string): string | undefined {
        return this.#known.get(path)?.real;
    }

    // Runs a module resolution. Its result counts, and is kept, only if it knew every path.
    resolve<T>(from: string, name: string, run: () => T): T | undefined {
        const key = `${from}\0${name}`;
        if (this.#resolved.has(key)) return this.#resolved.get(key) as T;
        const misses = this.#misses;
        const result = run();
        if (this.#misses > misses) return undefined;
        this.#resolved.set(key, result);
        return result;
    }
}
