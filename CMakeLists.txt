cmake_minimum_required(VERSION 3.25)
if(NOT CMAKE_HOST_SYSTEM_NAME STREQUAL "Linux")
    message(FATAL_ERROR "DGate is Linux only, and this is ${CMAKE_HOST_SYSTEM_NAME}")
endif()
project(dgate VERSION 0.2.0 LANGUAGES C)

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
    set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

set(DGATE_SANITIZE "" CACHE STRING "Value of -fsanitize= for our own code; empty for none")
option(DGATE_TESTS "Build the unit tests (needs cmocka) and the fuzz targets (needs clang)" ON)
# Off for users, whose compiler may be newer. "make lint" and CI turn it on, and the folder keeps it.
option(DGATE_WERROR "Treat warnings as errors" OFF)
if(DEFINED ENV{DGATE_WERROR})
    set(DGATE_WERROR $ENV{DGATE_WERROR} CACHE BOOL "Treat warnings as errors" FORCE)
endif()

include(cmake/flags.cmake)
include(cmake/libraries.cmake)
include(cmake/javascript.cmake)
include(cmake/console.cmake)

# One static library per folder of src/, in the layer order of src/LAYERS. A library links only
# those before it.
set(DGATE_FOLDERS base io node codec pubsub auth encryption store model route kube journal http script engine cluster etcd change config bundle
    sandbox geoip quota upstream acme policy catalog proxy process policies common telemetry admin)
# The policies' schemas belong to the model library, so that the CLI has them without the proxy.
file(GLOB_RECURSE DGATE_POLICY_SCHEMAS CONFIGURE_DEPENDS
    ${CMAKE_SOURCE_DIR}/src/policies/*_schema.c ${CMAKE_SOURCE_DIR}/src/policies/policy_schemas.c)
set(DGATE_LOWER_LAYERS "")
foreach(folder IN LISTS DGATE_FOLDERS)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/${folder}/*.c)
    if(NOT sources)
        continue()
    endif()
    if(folder STREQUAL "model")
        list(APPEND sources ${DGATE_POLICY_SCHEMAS} ${DGATE_BUILTIN_MODULES})
    else()
        list(REMOVE_ITEM sources ${DGATE_POLICY_SCHEMAS})
    endif()
    dgate_filter_http3(sources)
    list(FILTER sources EXCLUDE REGEX "/src/kube/(client|control)/") # the CLI links the rest
    add_library(dgate_${folder} STATIC ${sources})
    dgate_compile_options(dgate_${folder})
    target_link_libraries(dgate_${folder} PUBLIC ${DGATE_LOWER_LAYERS} ${DGATE_LIBS_${folder}})
    list(PREPEND DGATE_LOWER_LAYERS dgate_${folder})
endforeach()
file(GLOB kube_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/kube/client/*.c ${CMAKE_SOURCE_DIR}/src/kube/control/*.c)
add_library(dgate_kube_control STATIC ${kube_sources})
dgate_compile_options(dgate_kube_control)
target_link_libraries(dgate_kube_control PUBLIC dgate_upstream)
list(PREPEND DGATE_LOWER_LAYERS dgate_kube_control)
# The upgrade tests patch the version in a copy of the server, so LTO must not inline it.
set_source_files_properties(src/base/version.c PROPERTIES
    COMPILE_OPTIONS -fno-lto COMPILE_DEFINITIONS DGATE_VERSION="${PROJECT_VERSION}")
if(DGATE_HTTP3)
    set_property(SOURCE src/base/version.c APPEND PROPERTY COMPILE_DEFINITIONS DGATE_HTTP3)
endif()
if(TARGET dgate_script)
    target_sources(dgate_script PRIVATE ${DGATE_JS_OBJECTS})
    add_dependencies(dgate_script dgate_js)
endif()
target_sources(dgate_policies PRIVATE ${DGATE_JS_POLICY_OBJECTS})
add_dependencies(dgate_policies dgate_js)
if(TARGET dgate_admin)
    dgate_js_embed(DGATE_ADMIN_OBJECTS openapi ${CMAKE_SOURCE_DIR}/src/admin/ops/openapi.json)
    target_sources(dgate_admin PRIVATE ${DGATE_ADMIN_OBJECTS} ${DGATE_CONSOLE_OBJECTS})
endif()

file(GLOB_RECURSE runtime_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/runtime/*.c)
list(FILTER runtime_sources EXCLUDE REGEX "/main\\.c$")
add_library(dgate_runtime STATIC ${runtime_sources} ${DGATE_JS_TOOL_OBJECTS})
add_dependencies(dgate_runtime dgate_js)
dgate_compile_options(dgate_runtime)
target_link_libraries(dgate_runtime PUBLIC ${DGATE_LOWER_LAYERS})
add_executable(dgate-runtime src/runtime/commands/main.c)
dgate_compile_options(dgate-runtime)
target_link_libraries(dgate-runtime PRIVATE dgate_runtime ${DGATE_LOWER_LAYERS})

file(GLOB_RECURSE server_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/server/*.c)
list(FILTER server_sources EXCLUDE REGEX "/main\\.c$")
if(server_sources)
    add_library(dgate_serverlib STATIC ${server_sources})
    dgate_compile_options(dgate_serverlib)
    target_link_libraries(dgate_serverlib PUBLIC ${DGATE_LOWER_LAYERS})
    list(PREPEND DGATE_LOWER_LAYERS dgate_serverlib)
endif()

# The CLI links only the libraries that it uses, so that it starts in milliseconds.
file(GLOB_RECURSE cli_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/cli/*.c)
list(FILTER cli_sources EXCLUDE REGEX "/main\\.c$")
add_library(dgate_cli STATIC ${cli_sources})
dgate_compile_options(dgate_cli)
target_link_libraries(dgate_cli PUBLIC dgate_bundle PkgConfig::CURL)
add_executable(dgate-cli src/cli/main.c)
dgate_compile_options(dgate-cli)
target_link_options(dgate-cli PRIVATE -Wl,--as-needed)
target_link_libraries(dgate-cli PRIVATE dgate_cli)
# "dgate" is the same program under another name.
add_custom_command(TARGET dgate-cli POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink dgate-cli ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/dgate)

if(EXISTS ${CMAKE_SOURCE_DIR}/src/server/commands/main.c)
    add_executable(dgate-server src/server/commands/main.c)
    dgate_compile_options(dgate-server)
    target_link_libraries(dgate-server PRIVATE ${DGATE_LOWER_LAYERS})
endif()

# A new commit recompiles this one file.
set(commit_source ${CMAKE_BINARY_DIR}/commit.c)
add_custom_target(dgate_find_commit BYPRODUCTS ${commit_source} COMMENT "Checking the commit"
    COMMAND ${CMAKE_COMMAND} -D OUTPUT=${commit_source} -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake VERBATIM)
add_library(dgate_commit OBJECT ${commit_source})
target_compile_options(dgate_commit PRIVATE -fno-lto)
set(DGATE_PROGRAMS dgate-server dgate-runtime dgate-cli)
foreach(program IN LISTS DGATE_PROGRAMS)
    target_link_libraries(${program} PRIVATE dgate_commit)
endforeach()

include(cmake/relocatable.cmake)
if(NOT DGATE_SANITIZE)
    include(cmake/install.cmake)
endif()

# Microbenchmarks, which "make bench" builds and runs.
add_executable(crossings EXCLUDE_FROM_ALL bench/crossings.c)
dgate_compile_options(crossings)
target_link_libraries(crossings PRIVATE dgate_script PkgConfig::JANSSON)
add_executable(wasm_cost EXCLUDE_FROM_ALL bench/wasm_cost.c)
dgate_compile_options(wasm_cost)
target_link_libraries(wasm_cost PRIVATE dgate_script PkgConfig::JANSSON)
add_executable(request_cost EXCLUDE_FROM_ALL bench/request_cost.c)
dgate_compile_options(request_cost)
target_link_libraries(request_cost PRIVATE dgate_policies PkgConfig::JANSSON)

enable_testing()
add_subdirectory(tests)
