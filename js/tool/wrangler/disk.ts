// The files of a translation, which dgate-runtime reads.

export function join(folder: string, path: string): string {
    const whole = path.startsWith("/") ? path : `${folder}/${path}`;
    const parts: string[] = [];
    for (const part of whole.split("/")) {
        if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
        else if (part !== "" && part !== ".") parts.push(part);
    }
    return (whole.startsWith("/") ? "/" : "") + parts.join("/") || ".";
}

export type Content = string | string[] | null;

export class Disk {
    private readonly known = new Map<string, Content>();

    constructor(private readonly load: (path: string) => Content) {}

    #get(path: string): Content {
        if (!this.known.has(path)) this.known.set(path, this.load(path));
        return this.known.get(path) as Content;
    }

    read(path: string): string | undefined {
        return (this.#get(path) as string | null) ?? undefined;
    }

    // Returns all below a folder, as "/a/" and "/a/b.txt".
    list(folder: string): string[] | undefined {
        return (this.#get(`${folder}/`) as string[] | null) ?? undefined;
    }

    // The files and folders that were read, also missing ones.
    inputs(): string[] {
        const foldersIn = (path: string, names: string[]): string[] => names.filter((name) => name.endsWith("/")).map((name) => path + name.slice(1));
        return [...this.known].flatMap(([path, content]) => [path, ...(Array.isArray(content) ? foldersIn(path, content) : [])]);
    }
}
