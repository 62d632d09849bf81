/* JavaScriptCore's WebAssembly: its options, and the address space of its memories. */
#ifndef SCRIPT_JSC_WASM_ENGINE_H
#define SCRIPT_JSC_WASM_ENGINE_H

/* Call it before JavaScriptCore starts. */
void wasm_engine_prepare_process(void);

#endif
