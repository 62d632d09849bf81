# Embedded JavaScript: esbuild (from package.json) bundles it and the assembler embeds it. Defines
# the target dgate_js, DGATE_JS_OBJECTS and, for dgate-runtime only, DGATE_JS_TOOL_OBJECTS. Each
# object has the symbols js_NAME and js_NAME_end around NUL-terminated text or gzip data.
set(DGATE_ESBUILD ${CMAKE_SOURCE_DIR}/node_modules/.bin/esbuild)
set(DGATE_JS_DIR ${DGATE_OUTPUT}/js)
set(DGATE_JS_OBJECTS "")
set(DGATE_JS_TOOL_OBJECTS "")
file(MAKE_DIRECTORY ${DGATE_JS_DIR})
file(GLOB_RECURSE DGATE_JS_SOURCES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/js/*.ts)
set(runtime_sources ${DGATE_JS_SOURCES})
list(FILTER runtime_sources INCLUDE REGEX "/js/(runtime|shared)/")
set(tool_sources ${DGATE_JS_SOURCES})
list(FILTER tool_sources INCLUDE REGEX "/js/tool/")
list(FILTER DGATE_JS_SOURCES EXCLUDE REGEX "/js/(console|modules|policies|runtime|tool)/") # no other bundle imports them

# Embeds a file as js_NAME and appends the object to the list.
function(dgate_js_embed list name file)
    set(assembly ${DGATE_JS_DIR}/${name}.S)
    set(object ${DGATE_JS_DIR}/${name}.o)
    file(CONFIGURE OUTPUT ${assembly} @ONLY CONTENT [[
.section .rodata
.global js_@name@
.global js_@name@_end
.hidden js_@name@
.hidden js_@name@_end
.balign 16
js_@name@:
.incbin "@file@"
js_@name@_end:
.byte 0
.section .note.GNU-stack, "", @progbits
]])
    add_custom_command(
        OUTPUT ${object}
        COMMAND ${CMAKE_C_COMPILER} -c ${assembly} -o ${object}
        DEPENDS ${file} ${assembly}
        COMMENT "Embedding ${name}"
        VERBATIM)
    set(${list} ${${list}} ${object} PARENT_SCOPE)
endfunction()

# Like dgate_js_embed, but compresses the file with gzip.
function(dgate_js_embed_gzip list name file)
    set(compressed ${DGATE_JS_DIR}/${name}.gz)
    add_custom_command(
        OUTPUT ${compressed}
        COMMAND sh -c "gzip -9nc '${file}' >'${compressed}'"
        DEPENDS ${file}
        COMMENT "Compressing ${name}"
        VERBATIM)
    dgate_js_embed(${list} ${name} ${compressed})
    set(${list} ${${list}} PARENT_SCOPE)
endfunction()

# Bundles js/MAIN and embeds it, compressed if DGATE_JS_GZIP is on. Further arguments are passed to
# esbuild.
function(dgate_js_bundle list name main)
    set(bundle ${DGATE_JS_DIR}/${name}.js)
    if(main MATCHES "^tool/")
        list(APPEND DGATE_JS_SOURCES ${tool_sources})
    endif()
    add_custom_command(
        OUTPUT ${bundle}
        COMMAND ${DGATE_ESBUILD} ${CMAKE_SOURCE_DIR}/js/${main} --bundle --minify
            --platform=browser --charset=ascii --legal-comments=none ${ARGN}
            --log-level=error --log-limit=20 --outfile=${bundle} --metafile=${DGATE_JS_DIR}/${name}.meta.json
        DEPENDS ${DGATE_JS_SOURCES} ${DGATE_JS_EXTRA_DEPENDS} ${CMAKE_SOURCE_DIR}/js/tsconfig.json
            ${CMAKE_SOURCE_DIR}/package-lock.json
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
        COMMENT "Bundling js/${main}"
        VERBATIM)
    if(DGATE_JS_GZIP)
        dgate_js_embed_gzip(${list} ${name} ${bundle})
    else()
        dgate_js_embed(${list} ${name} ${bundle})
    endif()
    set(${list} ${${list}} PARENT_SCOPE)
endfunction()

set(script --format=iife --target=safari16.4)
# The runtime library, whose files run on first use.
add_custom_command(
    OUTPUT ${DGATE_JS_DIR}/runtime.js
    COMMAND node tools/lazy-bundle.mjs ${DGATE_JS_DIR}/runtime.js ${DGATE_JS_DIR}/runtime.meta.json
    DEPENDS ${runtime_sources} ${CMAKE_SOURCE_DIR}/tools/lazy-bundle.mjs ${CMAKE_SOURCE_DIR}/package-lock.json
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    COMMENT "Bundling js/runtime/main.ts"
    VERBATIM)
dgate_js_embed(DGATE_JS_OBJECTS runtime ${DGATE_JS_DIR}/runtime.js)
# Packages that few modules need, as a function that js/runtime/node/packages.ts evaluates on first
# use. Async functions are lowered to then() calls, which propagate the async context.
dgate_js_bundle(DGATE_JS_OBJECTS packages packages/main.ts --format=cjs --target=safari16.4 --external:dgate:host
    --supported:async-await=false --supported:async-generator=false --supported:for-await=false
    --external:buffer --external:process --external:abort-controller
    "--banner:js=(function(module,require){" "--footer:js=})")
# The node: modules that are built on those, as a function for js/runtime/node/library.ts.
# --pure removes the deprecation warnings of unenv's url.parse().
dgate_js_bundle(DGATE_JS_OBJECTS node node/main.ts --format=cjs --target=safari16.4 --external:dgate:runtime
    --external:node:* --external:util --pure:console.warn
    "--banner:js=(function(module,require){" "--footer:js=})")
# The compiler, with only the parts of TypeScript that it and the type checker use.
set(typescript_users ${DGATE_JS_SOURCES} ${tool_sources})
list(FILTER typescript_users INCLUDE REGEX "/js/(compiler|tool/check)/")
set(shared_sources ${DGATE_JS_SOURCES})
list(FILTER shared_sources INCLUDE REGEX "/js/shared/")
file(GLOB compiler_bundler CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/compiler/*.ts)
add_custom_command(
    OUTPUT ${DGATE_JS_DIR}/compiler.js
    COMMAND node tools/ts.mjs tools/compiler/main.ts ${DGATE_JS_DIR}/compiler.js ${DGATE_JS_DIR}/compiler.meta.json
        ${typescript_users}
    DEPENDS ${typescript_users} ${shared_sources} ${compiler_bundler} ${CMAKE_SOURCE_DIR}/js/tsconfig.json
        ${CMAKE_SOURCE_DIR}/package-lock.json
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    COMMENT "Bundling js/compiler/main.ts"
    VERBATIM)
dgate_js_embed_gzip(DGATE_JS_OBJECTS compiler ${DGATE_JS_DIR}/compiler.js)
set(DGATE_JS_GZIP ON)
dgate_js_bundle(DGATE_JS_OBJECTS validator validator/main.ts ${script})
set(DGATE_JS_GZIP OFF)
# Shipped modules: js/policies/NAME.ts, compiled like an uploaded module, as js_policy_NAME.
# The files that it imports from js/policies/NAME/ are joined with it, for users to copy.
set(DGATE_JS_POLICY_SOURCES "")
file(MAKE_DIRECTORY ${DGATE_JS_DIR}/policies)
set(DGATE_JS_POLICY_OBJECTS "")
file(GLOB DGATE_JS_POLICIES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/js/policies/*.ts)
foreach(source IN LISTS DGATE_JS_POLICIES)
    get_filename_component(name ${source} NAME_WE)
    set(compiled ${DGATE_JS_DIR}/policy_${name}.json)
    set(joined ${DGATE_JS_DIR}/policies/${name}.ts)
    list(APPEND DGATE_JS_POLICY_SOURCES ${joined})
    file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/js/policies/${name}/*.ts ${CMAKE_SOURCE_DIR}/js/modules/lib/*.ts)
    add_custom_command(
        OUTPUT ${compiled} ${joined}
        COMMAND node tools/compile-policy.mjs ${DGATE_JS_DIR}/compiler.js ${source} ${compiled} ${joined}
        DEPENDS ${source} ${parts} ${DGATE_JS_DIR}/compiler.js ${CMAKE_SOURCE_DIR}/tools/compile-policy.mjs
            ${CMAKE_SOURCE_DIR}/tools/inline-libraries.mjs
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
        COMMENT "Compiling js/policies/${name}.ts"
        VERBATIM)
    dgate_js_embed(DGATE_JS_POLICY_OBJECTS policy_${name} ${compiled})
endforeach()
# Built-in modules: js/modules/NAME.ts, as the table of src/config/model/modules/builtin_modules.h.
set(DGATE_BUILTIN_MODULES ${DGATE_JS_DIR}/builtin_modules_files.c)
file(GLOB builtin_files CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/js/modules/*.ts)
file(GLOB builtin_libraries CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/js/modules/lib/*.ts)
set(builtin_modules ${builtin_files})
list(FILTER builtin_modules EXCLUDE REGEX "\\.test\\.ts$")
add_custom_command(
    OUTPUT ${DGATE_BUILTIN_MODULES}
    COMMAND node tools/compile-modules.mjs ${DGATE_JS_DIR}/compiler.js ${DGATE_BUILTIN_MODULES} ${builtin_modules}
    DEPENDS ${builtin_files} ${builtin_libraries} ${DGATE_JS_DIR}/compiler.js
        ${CMAKE_SOURCE_DIR}/tools/compile-modules.mjs ${CMAKE_SOURCE_DIR}/tools/inline-libraries.mjs
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    COMMENT "Compiling js/modules"
    VERBATIM)
# A CommonJS module, like the compiler's output. Function names are kept for stack traces. Async
# functions are lowered to then() calls, which propagate the async context.
dgate_js_bundle(DGATE_JS_TOOL_OBJECTS tool_test tool/test/index.ts --format=cjs --target=safari16.4 --external:dgate/* --keep-names
    --supported:async-await=false)
foreach(name docker import inspect wrangler)
    dgate_js_bundle(DGATE_JS_TOOL_OBJECTS tool_${name} tool/${name}/main.ts ${script})
endforeach()
dgate_js_bundle(DGATE_JS_TOOL_OBJECTS tool_plan tool/plan/main.ts --format=cjs --target=safari16.4 --external:dgate/*
    --supported:async-await=false)
set(libs ${DGATE_JS_DIR}/libs.json)
set(DGATE_JS_EXTRA_DEPENDS ${libs})
dgate_js_bundle(DGATE_JS_TOOL_OBJECTS tool_check tool/check/main.ts ${script} --alias:dgate-libs=${libs})
add_custom_command(
    OUTPUT ${libs}
    COMMAND node ${CMAKE_SOURCE_DIR}/js/tool/check/libs.mjs ${libs}
    DEPENDS ${DGATE_JS_SOURCES} ${CMAKE_SOURCE_DIR}/js/tool/check/libs.mjs ${CMAKE_SOURCE_DIR}/package-lock.json
    COMMENT "Collecting TypeScript's libraries"
    VERBATIM)
# The files that "dgate-runtime init" writes.
foreach(name dgate imports test web)
    dgate_js_embed(DGATE_JS_TOOL_OBJECTS types_${name} ${CMAKE_SOURCE_DIR}/js/types/${name}.d.ts)
endforeach()
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_hello ${CMAKE_SOURCE_DIR}/js/tool/init/hello.ts)
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_hello_test ${CMAKE_SOURCE_DIR}/js/tool/init/hello.test.ts)
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_timing ${CMAKE_SOURCE_DIR}/js/tool/init/timing.ts)
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_hono ${CMAKE_SOURCE_DIR}/js/tool/init/hono/app.ts)
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_hono_test ${CMAKE_SOURCE_DIR}/js/tool/init/hono/app.test.ts)
foreach(name hello hono)
    dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_${name}_package ${CMAKE_SOURCE_DIR}/js/tool/init/${name}.package.json)
    dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_${name}_resources ${CMAKE_SOURCE_DIR}/js/tool/init/${name}.yaml)
endforeach()
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_project ${CMAKE_SOURCE_DIR}/js/tool/init/project.json)
dgate_js_embed(DGATE_JS_TOOL_OBJECTS init_launch ${CMAKE_SOURCE_DIR}/js/tool/init/launch.json)
add_custom_target(dgate_js DEPENDS ${DGATE_JS_OBJECTS} ${DGATE_JS_TOOL_OBJECTS} ${DGATE_JS_POLICY_OBJECTS})
