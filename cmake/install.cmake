# Installation layout for "make install" and the Debian package. Man pages and shell completions are
# generated from the programs' option and configuration tables. The notices and the SBOM are
# generated from the bundled npm packages and the linked libraries.
include(GNUInstallDirs)

set(manual ${CMAKE_BINARY_DIR}/manual)
add_custom_command(
    OUTPUT ${manual}/NOTICES ${manual}/sbom.cdx.json
    COMMAND node tools/manual.mjs ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${manual}
    COMMAND node tools/notices.mjs ${DGATE_JS_DIR} ${manual}/NOTICES
    COMMAND node tools/sbom.mjs ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${DGATE_JS_DIR} ${manual}/sbom.cdx.json
    DEPENDS ${DGATE_PROGRAMS} tools/manual.mjs tools/notices.mjs tools/sbom.mjs tools/embedded.mjs tools/libraries
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    COMMENT "Generating man pages, completions, notices and SBOM"
    VERBATIM)
add_custom_target(manual ALL DEPENDS ${manual}/NOTICES)

# CMake keeps an installed file whose time is within a second of its source's. strip would then fail on a running program.
# It also leaves a link that it keeps out of the manifest, which "make uninstall" reads.
install(CODE [[set(ENV{CMAKE_INSTALL_ALWAYS} 1)]] COMPONENT programs)
# The container image also uses the "programs" component.
install(PROGRAMS ${DGATE_PROGRAMS} TYPE BIN COMPONENT programs)
# "cmake --install --strip" strips only executable targets by itself.
string(CONFIGURE [[
    if(CMAKE_INSTALL_DO_STRIP)
        set(bin "@CMAKE_INSTALL_BINDIR@")
        cmake_path(ABSOLUTE_PATH bin BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
        execute_process(COMMAND "@CMAKE_STRIP@" dgate-server dgate-runtime dgate-cli
            WORKING_DIRECTORY "$ENV{DESTDIR}${bin}" COMMAND_ERROR_IS_FATAL ANY)
    endif()]] strip @ONLY)
install(CODE "${strip}" COMPONENT programs)
install(FILES ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/dgate TYPE BIN COMPONENT programs) # stays a symlink
install(FILES LICENSE CHANGELOG.md ${manual}/NOTICES ${manual}/sbom.cdx.json DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT programs)
install(FILES packaging/monitoring/dgate-alerts.yaml packaging/monitoring/dgate-dashboard.json DESTINATION ${CMAKE_INSTALL_DOCDIR}/monitoring)
install(FILES ${DGATE_JS_POLICY_SOURCES} DESTINATION ${CMAKE_INSTALL_DATADIR}/dgate/policies COMPONENT programs)
install(DIRECTORY ${manual}/man1 ${manual}/man5 ${manual}/man8 DESTINATION ${CMAKE_INSTALL_MANDIR})
install(DIRECTORY ${manual}/bash/ DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(DIRECTORY ${manual}/zsh/ DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
install(DIRECTORY ${manual}/fish/ DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
install(FILES packaging/dgate.sysusers DESTINATION lib/sysusers.d RENAME dgate.conf)
install(CODE "set(packaging \"${CMAKE_SOURCE_DIR}/packaging\")\nset(generated \"${manual}\")")
install(SCRIPT cmake/install_prefix.cmake)
