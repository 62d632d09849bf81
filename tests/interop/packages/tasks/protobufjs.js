import protobuf from "protobufjs";
import { program } from "./lib/program.js";

// Both calls generate code, which only top-level code may do.
const Message = protobuf.parse('syntax = "proto3"; message A { string n = 1; }').root.lookupType("A");
Message.setup();
void Message.ctor;

export default program(() => Message.decode(Message.encode({ n: "x" }).finish()));
