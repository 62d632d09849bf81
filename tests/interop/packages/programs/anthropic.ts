import Anthropic from "@anthropic-ai/sdk";

export default {
    async fetch(request: Request): Promise<Response> {
        const client = new Anthropic({ apiKey: "key", baseURL: request.headers.get("x-mock") });
        const params = { model: "m", max_tokens: 10, messages: [{ role: "user" as const, content: "ping" }] };
        const whole = await client.messages.create(params);
        return Response.json([whole.content, await client.messages.stream(params).finalText()]);
    },
};
