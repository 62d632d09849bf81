# Bundles and compresses the console (js/console) for src/control/admin/ops/admin_console.c. Sets
# DGATE_CONSOLE_OBJECTS.
#
# After a pull, a build without make may find an outdated node_modules.
if(NOT EXISTS ${CMAKE_SOURCE_DIR}/node_modules/preact/package.json)
    message(NOTICE "node_modules is older than package-lock.json: installing the listed packages")
    execute_process(
        COMMAND ${CMAKE_SOURCE_DIR}/tools/npm install --no-save --prefer-offline --ignore-scripts --loglevel=error
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
        RESULT_VARIABLE failed)
    if(failed)
        message(FATAL_ERROR "npm could not install the packages of package-lock.json; run tools/bootstrap")
    endif()
endif()
set(DGATE_CONSOLE_DIR ${CMAKE_SOURCE_DIR}/js/console)
set(DGATE_CONSOLE_OBJECTS "")
file(GLOB DGATE_CONSOLE_SOURCES CONFIGURE_DEPENDS ${DGATE_CONSOLE_DIR}/*.ts ${DGATE_CONSOLE_DIR}/*.tsx)

function(dgate_console_file name file)
    dgate_js_embed_gzip(DGATE_CONSOLE_OBJECTS console_${name} ${file})
    set(DGATE_CONSOLE_OBJECTS ${DGATE_CONSOLE_OBJECTS} PARENT_SCOPE)
endfunction()

# Writes NAME.js, and the CHUNKS that its dynamic imports split off. Further arguments are passed to esbuild.
function(dgate_console_bundle name main)
    cmake_parse_arguments(PARSE_ARGV 2 arg "" "" CHUNKS)
    set(bundles ${name} ${arg_CHUNKS})
    list(TRANSFORM bundles REPLACE ".+" "${DGATE_JS_DIR}/console/\\0.js")
    add_custom_command(
        OUTPUT ${bundles}
        COMMAND ${DGATE_ESBUILD} ${name}=${DGATE_CONSOLE_DIR}/${main} --bundle --minify --format=esm --target=es2022
            --tsconfig-raw={} --jsx-factory=createElement --jsx-fragment=Fragment --inject:${DGATE_CONSOLE_DIR}/jsx.ts
            --external:./editor.js --external:./plot.js
            --legal-comments=none --charset=utf8 ${arg_UNPARSED_ARGUMENTS}
            --log-level=error --log-limit=20 --outdir=${DGATE_JS_DIR}/console --metafile=${DGATE_JS_DIR}/console_${name}.meta.json
        DEPENDS ${DGATE_CONSOLE_SOURCES} ${DGATE_CONSOLE_DIR}/tsconfig.json ${CMAKE_SOURCE_DIR}/package-lock.json
            ${DGATE_CONSOLE_EXTRA_DEPENDS}
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
        COMMENT "Bundling js/console/${main}"
        VERBATIM)
    foreach(each ${name} ${arg_CHUNKS})
        dgate_console_file(${each} ${DGATE_JS_DIR}/console/${each}.js)
    endforeach()
    set(DGATE_CONSOLE_OBJECTS ${DGATE_CONSOLE_OBJECTS} PARENT_SCOPE)
endfunction()

# chunk.js has what app.js shares with pages.js.
dgate_console_bundle(app main.tsx --splitting --chunk-names=[name] CHUNKS chunk pages)
dgate_console_bundle(plot plot.ts)
# The module API, for the editor's completion.
set(api_table ${DGATE_JS_DIR}/console_api_table.json)
add_custom_command(
    OUTPUT ${api_table}
    COMMAND node ${DGATE_CONSOLE_DIR}/api_table.mjs ${api_table}
    DEPENDS ${DGATE_CONSOLE_DIR}/api_table.mjs ${CMAKE_SOURCE_DIR}/js/types/dgate.d.ts ${CMAKE_SOURCE_DIR}/js/types/web.d.ts
        ${CMAKE_SOURCE_DIR}/js/types/imports.d.ts
    COMMENT "Collecting the module API for the console"
    VERBATIM)
set(DGATE_CONSOLE_EXTRA_DEPENDS ${api_table})
dgate_console_bundle(editor editor.ts --alias:dgate-api-table=${api_table})
dgate_console_file(page ${DGATE_CONSOLE_DIR}/index.html)
set(style ${DGATE_JS_DIR}/console_style.css)
add_custom_command(
    OUTPUT ${style}
    COMMAND ${DGATE_ESBUILD} ${DGATE_CONSOLE_DIR}/style.css --minify --log-level=error --outfile=${style}
    DEPENDS ${DGATE_CONSOLE_DIR}/style.css
    COMMENT "Minifying js/console/style.css"
    VERBATIM)
dgate_console_file(style ${style})
dgate_console_file(icon ${DGATE_CONSOLE_DIR}/icon.svg)
