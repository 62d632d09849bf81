import OpenAI from "openai";

export default {
    async fetch(request: Request): Promise<Response> {
        const client = new OpenAI({ apiKey: "key", baseURL: `${request.headers.get("x-mock")}/v1` });
        const params = { model: "m", messages: [{ role: "user" as const, content: "ping" }] };
        const whole = await client.chat.completions.create(params);
        const pieces: unknown[] = [];
        for await (const chunk of await client.chat.completions.create({ ...params, stream: true })) pieces.push(chunk.choices[0]?.delta.content);
        const file = await client.files.create({ file: new File(["some text"], "a.txt"), purpose: "assistants" });
        const missing = await client.models.retrieve("none").catch((error: unknown) => error instanceof OpenAI.NotFoundError);
        return Response.json([whole.choices[0]?.message.content, pieces, file, missing]);
    },
};
