# With DGATE_RELOCATABLE, the programs take the dynamic loader and the libraries from ../lib/dgate.
# src/programs/relocatable/relocatable.c explains how.
option(DGATE_RELOCATABLE "Link the programs for the tarball, which runs from any folder" OFF)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    set(system_loader /lib64/ld-linux-x86-64.so.2)
    set(no_memcpy $<$<C_COMPILER_ID:GNU>:-mstringop-strategy=loop>)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    set(system_loader /lib/ld-linux-aarch64.so.1)
    set(no_memcpy "")
else()
    if(DGATE_RELOCATABLE)
        message(FATAL_ERROR "DGATE_RELOCATABLE supports x86-64 and arm64 only, not ${CMAKE_SYSTEM_PROCESSOR}")
    endif()
    return()
endif()

# It is defined in every build, so that clang-tidy checks it.
add_library(dgate_relocatable OBJECT EXCLUDE_FROM_ALL src/programs/relocatable/relocatable.c)
dgate_compile_options(dgate_relocatable)
target_compile_options(dgate_relocatable PRIVATE -fno-lto -fno-builtin -fno-stack-protector ${no_memcpy})
if(NOT DGATE_RELOCATABLE)
    return()
endif()

foreach(program IN LISTS DGATE_LINKED)
    target_link_libraries(${program} PRIVATE dgate_relocatable)
    # DT_RPATH, unlike DT_RUNPATH, also applies to the libraries' own dependencies, so they ship unmodified.
    target_link_options(${program} PRIVATE LINKER:--no-dynamic-linker,--entry=relocatable_start,--disable-new-dtags)
    set_target_properties(${program} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../lib/dgate")
endforeach()

# In the build folder, and after "cmake --install", they run with the system's loader and libraries.
file(MAKE_DIRECTORY ${DGATE_OUTPUT}/lib/dgate)
file(CREATE_LINK ${system_loader} ${DGATE_OUTPUT}/lib/dgate/ld.so SYMBOLIC)
install(FILES ${DGATE_OUTPUT}/lib/dgate/ld.so DESTINATION lib/dgate COMPONENT programs)
