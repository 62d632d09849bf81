import jwt from "jsonwebtoken";

interface Pair {
    privateKey: string;
    publicKey: string;
}

export default {
    async fetch(request: Request): Promise<Response> {
        const { rsa, ec } = (await request.json()) as { rsa: Pair; ec: Pair };
        const secret = { privateKey: "secret", publicKey: "secret" };
        const results: unknown[] = [];
        for (const [algorithm, pair] of Object.entries({ HS256: secret, RS256: rsa, ES256: ec })) {
            const token: string = jwt.sign({ sub: "ada" }, pair.privateKey, { algorithm, noTimestamp: true });
            const isDeterministic = algorithm !== "ES256";
            results.push(isDeterministic && token, jwt.verify(token, pair.publicKey, { algorithms: [algorithm] }));
            const forged = token.replace(/\.[^.]+/, ".e30");
            results.push(await new Promise((done) => jwt.verify(forged, pair.publicKey, (error: Error) => done(error.message))));
        }
        return Response.json(results);
    },
};
