import { context } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { BasicTracerProvider, BatchSpanProcessor } from "@opentelemetry/sdk-trace-base";
import { program } from "./lib/program.js";

context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());

export default program(async ({ mock }) => {
    const provider = new BasicTracerProvider({ spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter({ url: `${mock}/ok` }))] });
    await provider.getTracer("test").startActiveSpan("work", async (span) => {
        await 0;
        span.end();
    });
    await provider.forceFlush();
    return "sent";
});
