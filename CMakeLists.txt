cmake_minimum_required(VERSION 3.25)
if(NOT CMAKE_HOST_SYSTEM_NAME STREQUAL "Linux")
    message(FATAL_ERROR "DGate is Linux only, and this is ${CMAKE_HOST_SYSTEM_NAME}")
endif()
project(dgate VERSION 0.3.0 LANGUAGES C)

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
    set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
endif()

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# build/bin is a link to the release or to the fast build. Tools that need the release name its folder.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    set(DGATE_OUTPUT ${CMAKE_BINARY_DIR}/release)
    add_custom_target(dgate_link_programs COMMENT "Linking bin to the release"
        COMMAND ${CMAKE_COMMAND} -D TO=release/bin -D LINK=${CMAKE_BINARY_DIR}/bin -P ${CMAKE_SOURCE_DIR}/cmake/link_programs.cmake VERBATIM)
else()
    set(DGATE_OUTPUT ${CMAKE_BINARY_DIR})
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${DGATE_OUTPUT}/bin)

set(DGATE_SANITIZE "" CACHE STRING "Value of -fsanitize= for our own code; empty for none")
option(DGATE_FUZZING "Optimize a sanitized build, and instrument all of it for libFuzzer" OFF)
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
include(cmake/layers.cmake)

if(DGATE_SANITIZE) # the tests spend most of their time in these
    set_property(TARGET dgate_base dgate_codec APPEND PROPERTY COMPILE_OPTIONS -O1)
endif()
# The commit is written after the link, and the upgrade tests patch the version. LTO must inline neither.
set_source_files_properties(src/core/base/version.c PROPERTIES
    COMPILE_OPTIONS -fno-lto COMPILE_DEFINITIONS DGATE_VERSION="${PROJECT_VERSION}")
if(DGATE_HTTP3)
    set_property(SOURCE src/core/base/version.c APPEND PROPERTY COMPILE_DEFINITIONS DGATE_HTTP3)
endif()
if(DGATE_SANITIZE)
    set(build_name " sanitized build")
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    set(build_name " fast build without LTO")
endif()
set_property(SOURCE src/core/base/version.c APPEND PROPERTY COMPILE_DEFINITIONS "DGATE_BUILD_NAME=\"${build_name}\"")

dgate_js_embed(DGATE_ADMIN_OBJECTS openapi ${CMAKE_SOURCE_DIR}/src/control/admin/ops/openapi.json)
target_sources(dgate_model PRIVATE ${DGATE_BUILTIN_MODULES})
target_sources(dgate_script PRIVATE ${DGATE_JS_OBJECTS})
target_sources(dgate_policies PRIVATE ${DGATE_JS_POLICY_OBJECTS})
target_sources(dgate_admin PRIVATE ${DGATE_ADMIN_OBJECTS} ${DGATE_CONSOLE_OBJECTS})
target_sources(dgate_runtime PRIVATE ${DGATE_JS_TOOL_OBJECTS})
add_dependencies(dgate_script dgate_js)

include(cmake/programs.cmake)
if(NOT DGATE_SANITIZE)
    include(cmake/install.cmake)
endif()
include(cmake/relocatable.cmake) # installs a link, so it follows install.cmake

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
