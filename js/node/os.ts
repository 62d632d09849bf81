// node:os: the constant facts of the platform. A module cannot inspect the machine.

import { builtin, failing } from "./runtime";

declare function require(name: string): object;

const process = builtin("process") as { arch: string; host: string };
const MACHINE = ["cpus", "freemem", "getPriority", "loadavg", "networkInterfaces", "setPriority", "totalmem", "uptime", "userInfo"];

export default {
    ...Object.fromEntries(MACHINE.map((name) => [name, failing(`node:os.${name}`)])),
    EOL: "\n",
    devNull: "/dev/null",
    constants: { ...require("unenv/node/internal/os/constants") },
    arch: () => process.arch,
    availableParallelism: () => 1,
    endianness: () => "LE",
    homedir: () => "/",
    hostname: () => process.host,
    machine: () => (process.arch === "arm64" ? "aarch64" : "x86_64"),
    platform: () => "linux",
    release: () => "",
    tmpdir: () => "/tmp",
    type: () => "Linux",
    version: () => "",
};
