import { Effect, Schema } from "effect";
import { program } from "./lib/program.js";

const Reply = Schema.Struct({ ok: Schema.Boolean });

export default program(({ mock }) => {
    const call = Effect.tryPromise(() => fetch(`${mock}/ok`).then((response) => response.json()))
        .pipe(Effect.map(Schema.decodeUnknownSync(Reply)), Effect.delay("5 millis"), Effect.timeout("30 seconds"));
    return Effect.runPromise(Effect.all([call, call], { concurrency: 2 }));
});
