// The parts of the runtime's node:crypto that this library uses. A file that imports this must load through node:crypto.

import type { Internals } from "../runtime/node/crypto";
import { links } from "./runtime";

export const { callBack, createPrivateKey, createPublicKey, der, hashNamed, integerIn, KeyObject, privateKeyOf, publicKeyOf, sleep } = links.crypto() as Internals;

export type Key = InstanceType<typeof KeyObject>;
