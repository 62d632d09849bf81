// The ctx of middleware: a program's, with the environment and the members of the handlers' ctx. Its Request and next() take the
// place of request(), query(), response(), upstream() and retry().

import { Context, NO_OPTIONS } from "../context";
import { makeEnvironment } from "../environment";
import { GatewayError } from "../errors";
import { ExecutionContext, type Loaded } from "../program_handlers";
import { checkRejection, REJECTION, type RejectionArguments } from "../reject";
import type { Request } from "../web/request";

// The request's way through that middleware.
interface Call {
    readonly hasPassedOn: boolean;
    reject(rejection: RejectionArguments): void;
}

export class MiddlewareContext extends ExecutionContext {
    readonly #context: Context;
    readonly #module: Loaded;
    readonly #call: Call;
    #env: object | undefined;

    constructor(context: Context, module: Loaded, request: Request, call: Call) {
        super(Context.handleOf(context), module.name, module.options, request);
        this.#context = context;
        this.#module = module;
        this.#call = call;
    }

    get env(): object {
        return (this.#env ??= makeEnvironment());
    }

    get id(): string {
        return this.#context.id;
    }

    get options(): object {
        return this.#module.options ?? NO_OPTIONS;
    }

    reject(status: unknown, code: unknown, message: unknown, headers?: unknown): object {
        this.#call.reject(checkRejection(status, code, message, headers));
        return REJECTION;
    }

    // The host knows only the running module, which may be another layer.
    setCaller(identity: unknown): void {
        if (!this.#module.isGuard || this.#call.hasPassedOn) throw new GatewayError("only a guard can set the caller, before it passes the request on");
        this.#context.setCaller(identity);
    }

    setLogField(name: unknown, value: unknown): true | undefined {
        return this.#context.setLogField(name, value);
    }

    describeRoute(name: unknown): unknown {
        return this.#context.describeRoute(name);
    }

    route(): unknown {
        return this.#context.route();
    }

    // A call of next() may have changed the service, or the health of its endpoints.
    service(): unknown {
        Context.forgetService(this.#context);
        return this.#context.service();
    }

    namespace(): unknown {
        return this.#context.namespace();
    }

    pathParam(name: string): string {
        return this.#context.pathParam(name);
    }

    pathParams(): Record<string, string> {
        return this.#context.pathParams();
    }

    get(key: unknown): unknown {
        return this.#context.get(key);
    }

    set(key: unknown, value: unknown): void {
        this.#context.set(key, value);
    }

    toJSON(): { id: string } {
        return this.#context.toJSON();
    }
}
