import { createRemoteJWKSet, EncryptJWT, importPKCS8, jwtDecrypt, jwtVerify, SignJWT } from "jose";

export default {
    async fetch(request: Request): Promise<Response> {
        const { rsa } = (await request.json()) as { rsa: { privateKey: string } };
        const token = await new SignJWT({ sub: "ada" }).setProtectedHeader({ alg: "RS256" }).sign(await importPKCS8(rsa.privateKey, "RS256"));
        const keys = createRemoteJWKSet(new URL(`${request.headers.get("x-mock")}/jwks`));
        const secret = new Uint8Array(32).fill(7);
        const sealed = await new EncryptJWT({ n: 1 }).setProtectedHeader({ alg: "dir", enc: "A256GCM" }).encrypt(secret);
        return Response.json([token, (await jwtVerify(token, keys)).payload, (await jwtDecrypt(sealed, secret)).payload]);
    },
};
