import { Buffer } from "node:buffer";
import { program } from "./lib/program.js";

export default program(async () => {
    const encoder = new TextEncoder();
    const key = await crypto.subtle.importKey("raw", encoder.encode("k"), { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
    const signature = await crypto.subtle.sign("HMAC", key, encoder.encode("m"));
    return [Buffer.from(signature).toString("base64"), crypto.subtle.timingSafeEqual(signature, signature)];
});
