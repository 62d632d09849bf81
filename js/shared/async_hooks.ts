// The contract between compiled modules and the runtime library for carrying the async context.
// Stored modules depend on the name and the members: add to them, never change them.

export const ASYNC_HOOKS = "__dgateAsync";

export interface AsyncHooks<Context> {
    // The context of the running code.
    save(): Context;
    // Switches to a saved context and returns the value.
    resume<T>(value: T, saved: Context): T;
    // Makes a thenable start in the current context. Other values are returned unchanged.
    bind<T>(value: T): T;
    // The context in which an async generator continues after "yield".
    yielded(saved: Context): Context;
}
