# With DGATE_RELOCATABLE, the programs take the dynamic loader and the libraries from ../lib/dgate.
# src/relocatable/relocatable.c explains how.
option(DGATE_RELOCATABLE "Link the programs for the tarball, which runs from any folder" OFF)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    if(DGATE_RELOCATABLE)
        message(FATAL_ERROR "DGATE_RELOCATABLE supports x86-64 only, not ${CMAKE_SYSTEM_PROCESSOR}")
    endif()
    return()
endif()

# It is defined in every build, so that clang-tidy checks it.
add_library(dgate_relocatable OBJECT EXCLUDE_FROM_ALL src/relocatable/relocatable.c)
dgate_compile_options(dgate_relocatable)
target_compile_options(dgate_relocatable PRIVATE -fno-lto -fno-builtin -fno-stack-protector
    $<$<C_COMPILER_ID:GNU>:-mstringop-strategy=loop>)
if(NOT DGATE_RELOCATABLE)
    return()
endif()

foreach(program IN LISTS DGATE_PROGRAMS)
    target_link_libraries(${program} PRIVATE dgate_relocatable)
    # DT_RPATH, unlike DT_RUNPATH, also applies to the libraries' own dependencies, so they ship unmodified.
    target_link_options(${program} PRIVATE LINKER:--no-dynamic-linker,--entry=relocatable_start,--disable-new-dtags)
    set_target_properties(${program} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../lib/dgate")
endforeach()

# In the build folder, and after "cmake --install", they run with the system's loader and libraries.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/lib/dgate)
file(CREATE_LINK /lib64/ld-linux-x86-64.so.2 ${CMAKE_BINARY_DIR}/lib/dgate/ld.so SYMBOLIC)
install(FILES ${CMAKE_BINARY_DIR}/lib/dgate/ld.so DESTINATION lib/dgate COMPONENT programs)
