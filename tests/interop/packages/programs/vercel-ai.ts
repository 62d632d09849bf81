import { createOpenAI } from "@ai-sdk/openai";
import { generateText, streamText } from "ai";

export default {
    async fetch(request: Request): Promise<Response> {
        const model = createOpenAI({ apiKey: "key", baseURL: `${request.headers.get("x-mock")}/v1` }).chat("m");
        if (request.url.endsWith("/stream")) return streamText({ model, prompt: "ping" }).toTextStreamResponse();
        const { text, usage } = await generateText({ model, prompt: "ping" });
        return Response.json([text, usage.totalTokens]);
    },
};
