// Decodes and parses a JSON request body for its check.

import { mayHaveLong } from "../../shared/digits";
import { notJson, textOf, type BodyCheck } from "../request_check";
import { readTape } from "./tape";

// See js/runtime/host.ts.
declare function require(name: "dgate:host"): {
    jsonDecoded(): ArrayBuffer | "size" | "coding";
    jsonTape(bytes: ArrayBuffer): [cells: ArrayBuffer, chars: string];
};

// The result of JSON.parse() can take 50 times the size of its text. Below this size, that is affordable.
const TAPE_FROM_BYTES = 256 * 1024;

// Only the tape keeps all digits of long integers.
function parse(bytes: ArrayBuffer): unknown {
    const text = bytes.byteLength < TAPE_FROM_BYTES ? textOf(bytes) : undefined;
    return text !== undefined && !mayHaveLong(text) ? JSON.parse(text) : readTape(...require("dgate:host").jsonTape(bytes));
}

function tryParse(bytes: ArrayBuffer): { value: unknown } | { error: unknown } {
    try {
        return { value: parse(bytes) };
    } catch (error) {
        return { error };
    }
}

// The upstream may ignore Content-Encoding, and some clients send a wrong one. So the body is checked as it was
// received, if that is JSON, and also decoded, if that is possible.
export const checkJson: BodyCheck = (bytes, check, request) => {
    const received = tryParse(bytes);
    const wrong = "value" in received ? check(received.value, bytes.byteLength) : notJson(received.error);
    const coding = request.headers.get("Content-Encoding");
    if (coding === "" || coding.toLowerCase() === "identity" || ("value" in received && wrong !== undefined)) return wrong;
    const plain = require("dgate:host").jsonDecoded();
    if (plain === "size") return ["body", "exceeds the size limit once its Content-Encoding is decoded"];
    if (plain === "coding") return wrong && ["body", `cannot be decoded from its Content-Encoding: ${coding.slice(0, 100)}`];
    const decoded = tryParse(plain);
    return "value" in decoded ? check(decoded.value, plain.byteLength) : wrong && notJson(decoded.error);
};
