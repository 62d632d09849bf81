// Program call: a program before a target is middleware, whose fetch() of its own origin is next(). Only the client's Request
// or Headers name a caller. Any other such fetch is anonymous, since a shared queue or cache may make it for any request.

import { fetch, type Call, type FetchOptions } from "../builtins/http";
import { Context } from "../context";
import { currentRequest, rootOf, servedRequest } from "../current";
import { makeEnvironment } from "../environment";
import type { AnyFunction } from "../exports";
import { fetchHook, type ToRoute } from "../fetch_hook";
import { fetchUrl } from "../fetch_url";
import { receiverOf } from "../fields";
import { hasOriginOf } from "../forward";
import { host, Num } from "../host";
import { untrustedOriginError } from "../own_origin";
import { ExecutionContext, fetchFromApplication, Position, requireResponse, sendDetached, type Loaded } from "../program_handlers";
import { ClientSignal, isLate, lateResult } from "../request_end";
import { applyVerdict, Verdict, type Source } from "../verdict";
import { ownerOf } from "../web/body";
import { isRequest } from "../web/request";
import { isResponse, type Response } from "../web/response";
import { workersMode } from "../workers_hook";
import { MiddlewareCall, type Layer } from "./call";
import { furtherCall, passedOf, type Passed } from "./passed_request";

// What follows a program in its route.
export interface Rest {
    readonly hasService: boolean;
    readonly precedesTarget: boolean; // false: it is a Worker, and reaches the route's folder only through its assets
    readonly needsCaller: boolean; // what follows may reject a caller that an anonymous fetch would hide
}

type Program = Rest & Source;

const FIX = "pass the client's request, as in fetch(url, request), or use middleware() and its next()";

export class ProgramCall extends MiddlewareCall {
    readonly #program: Program;
    #failures: unknown[] | undefined; // of the service, with which its fetches were rejected
    #isKept = false;

    constructor(context: Context, module: Loaded, program: Program) {
        super(context, module, undefined);
        this.#program = program;
    }

    protected override makeContext(): ExecutionContext {
        return new ExecutionContext(this.state.handle, this.module.name, this.module.options, this.request);
    }

    protected override invoke(ctx: ExecutionContext): unknown {
        if (!this.#program.precedesTarget && host.number(this.state.handle, Num.IsHeld) !== 0) return this.next(undefined, undefined);
        return (this.module.fetch as AnyFunction)(this.request, makeEnvironment(), ctx);
    }

    protected override get label(): string {
        return "fetch()";
    }

    // A guard that has not passed the request on may return a verdict.
    protected override conclude(value: unknown): void {
        if (isResponse(value) || !this.module.isGuard || !this.mayPassFirst) return this.respond(requireResponse(value));
        if (!isRequest(value)) applyVerdict(this.context, value, this.#program);
        if (Context.hasResponded(this.context)) this.leave();
        else this.run(() => this.next(isRequest(value) ? value : undefined, undefined));
    }

    // An uncaught failure of the service is handled as if there were no program.
    protected override fail(error: unknown): void {
        if (this.#failures?.includes(error) === true && !this.hasEnded && host.passFailure(this.state.handle)) this.leave();
        else super.fail(error);
    }

    #noteFailure(error: unknown): unknown {
        (this.#failures ??= []).push(error);
        return error;
    }

    protected override failure(): unknown {
        const text = this.#program.hasService ? host.failure(this.state.handle) : undefined;
        return text === undefined ? undefined : this.#noteFailure(new TypeError(text));
    }

    override snapshot(): void {
        super.snapshot();
        if (!this.#isKept) host.saveContinuation(this.state.handle, Position.Kept, this.stripped(), 0, true);
        this.#isKept = true;
    }

    // Unlike that of next(), this subrequest may outlive the request.
    #send(call: Call, number: number, flags = 0): Promise<Response> {
        const position = this.#isKept ? Position.Kept : number;
        if (!this.#isKept) host.saveContinuation(this.state.handle, position, this.stripped(), 0, true);
        return sendDetached(this.state.handle, position | flags, call).catch((error: unknown) => {
            throw error instanceof TypeError ? this.#noteFailure(error) : error;
        });
    }

    protected override sendFurther(passed: Passed, number: number): Promise<Response> {
        const call = furtherCall(this.state.handle, passed, this.request);
        return this.#send({ ...call, signal: call.signal ?? new ClientSignal(this.state, true) }, number);
    }

    override checkFetch(): void {}

    // Handles fetch(request), which needs no copy.
    fetchAsIs(input: unknown): Promise<Response> | undefined {
        if (input !== this.request || !this.#program.precedesTarget || workersMode() !== undefined || this.request.bodyUsed) return undefined;
        return isLate() ? lateResult() : this.pass(passedOf(undefined, this.request));
    }

    // A queue may make this request's fetch while the code of another request runs.
    fetchAsOwner(input: unknown, options: FetchOptions | null | undefined): Promise<Response> | undefined {
        if (this.hasResult || this.hasEnded) return undefined;
        return this.asOwner(() => (hasOriginOf(fetchUrl(isRequest(input) ? input.url : String(input), true), this.request.url) ? fetch(input, options) : undefined));
    }

    fetch(call: Call): Promise<Response> | undefined {
        const { handle } = this.state;
        const { url, method } = this.asOwner(() => ({ url: this.request.url, method: this.request.method }));
        if (!hasOriginOf(call.url, url)) return undefined;
        if (!this.#program.precedesTarget) {
            if (call.url === url && call.method === method) throw new TypeError("the Worker fetches its own request, but its route has no upstream");
            return undefined;
        }
        if (isLate()) return lateResult();
        const isFromClient = call.owner === handle || receiverOf(call.headers) === handle;
        // The module may mean another server, whose name the client has put in Host.
        const untrusted = !isFromClient || (this.module.isGuard && call.url !== url) ? untrustedOriginError(handle, call.url) : undefined;
        if (untrusted !== undefined) throw untrusted;
        if (!isFromClient) return this.#fetchAnonymously(call);
        const signal = call.signal instanceof ClientSignal ? null : call.signal;
        return this.pass({ request: call, url: call.url, body: call.body, signal, redirect: call.redirect });
    }

    #fetchAnonymously(call: Call): Promise<Response> {
        if (this.#program.needsCaller && host.hasIdentity(this.state.handle)) throw new TypeError(`fetch() of a bare URL has no caller, which a later module or policy may need: ${FIX}`);
        return this.trackFurther((number) => this.#send(call, number, Position.Anonymous));
    }
}

function programOf(state: { middleware: MiddlewareCall | undefined } | undefined): ProgramCall | undefined {
    return state?.middleware instanceof ProgramCall ? state.middleware : undefined;
}

// Returns the request whose Request or Headers the arguments of a fetch() have, or 0.
function ownerIn(input: unknown, options: FetchOptions | null | undefined): number {
    const owner = (isRequest(input) ? ownerOf(input) : 0) || (isRequest(options) ? ownerOf(options) : 0);
    return owner || receiverOf(options?.headers ?? (isRequest(input) ? input.headers : undefined));
}

const TO_ROUTE: ToRoute = {
    asIs(input, options) {
        const owner = ownerIn(input, options);
        const state = owner === 0 ? undefined : rootOf(owner);
        if (state !== currentRequest()) return programOf(state)?.fetchAsOwner(input, options);
        return options === undefined || options === null ? programOf(state)?.fetchAsIs(input) : undefined;
    },
    ask(call) {
        const program = programOf(servedRequest());
        return program === undefined ? fetchFromApplication(call) : program.fetch(call);
    },
};

export function programLayer(module: Loaded, rest: Rest): Layer {
    const program: Program = { ...rest, verdict: Verdict.Guard };
    const placed = module.assets === undefined ? module : { ...module, fetch: module.assets.place(module.fetch as AnyFunction) };
    fetchHook.route = TO_ROUTE;
    return { module, isProgram: true, create: (context) => new ProgramCall(context, placed, program) };
}
