// node:tty: a module has no terminal.

import { failing } from "./runtime";

export default { isatty: () => false, ReadStream: failing("node:tty.ReadStream"), WriteStream: failing("node:tty.WriteStream") };
