# What `cmake --install build/package --prefix DIR` puts where, and the Debian packages of `./dev package`:
# chasqui-server, chasqui (the command line), chasqui-sim.
if(CHASQUI_POINTS)
  install(CODE [[message(FATAL_ERROR "This build contains injected bugs: run ./dev build package, and install build/package.")]]
    ALL_COMPONENTS)
  return()
endif()
if(CHASQUI_SANITIZE OR NOT TARGET chasquid OR NOT TARGET chasqui OR NOT TARGET chasqui-sim)
  return()
endif()
include(GNUInstallDirs)

install(TARGETS chasquid COMPONENT server)
configure_file(server_files.cmake.in server_files.cmake @ONLY)
install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/server_files.cmake COMPONENT server)
install(FILES chasqui.sysusers DESTINATION lib/sysusers.d RENAME chasqui.conf COMPONENT server)
install(TARGETS chasqui COMPONENT client)
install(TARGETS chasqui-sim COMPONENT sim)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/sim/examples DESTINATION share/doc/chasqui-sim COMPONENT sim)

set(completions)
foreach(shell_file bash=chasqui zsh=_chasqui fish=chasqui.fish)
  string(REPLACE "=" ";" shell_file ${shell_file})
  list(GET shell_file 0 shell)
  list(GET shell_file 1 file)
  set(completion ${CMAKE_CURRENT_BINARY_DIR}/${shell}/${file})
  add_custom_command(OUTPUT ${completion}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_CURRENT_BINARY_DIR}/${shell}
    COMMAND $<TARGET_FILE:chasqui> completion ${shell} > ${completion} DEPENDS chasqui VERBATIM)
  list(APPEND completions ${completion})
endforeach()
add_custom_target(completions ALL DEPENDS ${completions})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/bash/chasqui DESTINATION share/bash-completion/completions COMPONENT client)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/zsh/_chasqui DESTINATION share/zsh/vendor-completions COMPONENT client)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/fish/chasqui.fish DESTINATION share/fish/vendor_completions.d COMPONENT client)
# From what --help says.
find_program(HELP2MAN help2man REQUIRED)
function(chasqui_manual program section component)
  set(page ${CMAKE_CURRENT_BINARY_DIR}/${program}.${section})
  add_custom_command(OUTPUT ${page} VERBATIM
    COMMAND ${HELP2MAN} --no-info --section=${section} --version-string=${PROJECT_VERSION}
            --include=${CMAKE_CURRENT_SOURCE_DIR}/${program}.h2m --output=${page} $<TARGET_FILE:${program}>
    DEPENDS ${program} ${CMAKE_CURRENT_SOURCE_DIR}/${program}.h2m)
  add_custom_target(manual_${program} ALL DEPENDS ${page})
  install(FILES ${page} DESTINATION share/man/man${section} COMPONENT ${component})
endfunction()
chasqui_manual(chasquid 8 server)
chasqui_manual(chasqui 1 client)
chasqui_manual(chasqui-sim 1 sim)
add_custom_target(package_files)
add_dependencies(package_files completions manual_chasquid manual_chasqui manual_chasqui-sim)
install(FILES prometheus/alerts.yml prometheus/dashboard.json DESTINATION share/chasqui/prometheus COMPONENT server)
install(DIRECTORY proxy/ coturn DESTINATION share/doc/chasqui-server/examples COMPONENT server)

# In the Debian packages, package_docs.cmake replaces these files with ones that include third-party notices.
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/chasqui-server RENAME copyright COMPONENT server)
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/chasqui RENAME copyright COMPONENT client)
install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/chasqui-sim RENAME copyright COMPONENT sim)
configure_file(package_docs.cmake.in package_docs.cmake @ONLY)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_BINARY_DIR}/package_docs.cmake ${CMAKE_CURRENT_SOURCE_DIR}/package_server.cmake)

# The first entry of the Debian changelog sets the packages' version and maintainer. Add an entry for each release.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS changelog)
file(READ changelog changelog)
if(NOT changelog MATCHES "^chasqui \\(${PROJECT_VERSION}-([0-9]+)\\)")
  message(FATAL_ERROR "packaging/changelog does not start with version ${PROJECT_VERSION}: add an entry for ${PROJECT_VERSION}-1")
endif()
set(CPACK_DEBIAN_PACKAGE_RELEASE ${CMAKE_MATCH_1})
string(REGEX MATCH "\n -- ([^>]+>)" signature "${changelog}")
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "${CMAKE_MATCH_1}")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_OUTPUT_FILE_PREFIX ${CMAKE_SOURCE_DIR}/build/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL server client sim)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SOURCE chasqui)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")  # the first line of each description is its summary
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SERVER_PACKAGE_NAME chasqui-server)
set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME chasqui)
set(CPACK_DEBIAN_SIM_PACKAGE_NAME chasqui-sim)
# postinst runs systemd-sysusers, and the unit's ExecReload runs /bin/kill from procps. Quiet hours need tzdata.
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "systemd-standalone-sysusers | systemd | systemd-sysusers, procps, tzdata")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS "ca-certificates, chasqui")  # `chasqui admin` creates the first administrator
set(CPACK_DEBIAN_CLIENT_PACKAGE_RECOMMENDS ca-certificates)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SUGGESTS "libvips-tools, ffmpeg, qrencode, xdg-utils")  # for previews, QR codes and `login --sso`
set(CPACK_COMPONENT_SERVER_DESCRIPTION "chat server with durable, replicated message storage
chasquid runs on one machine or as a cluster. This package includes a systemd
unit, Prometheus alerts and example configurations for reverse proxies and
for a TURN relay.")
set(CPACK_COMPONENT_CLIENT_DESCRIPTION "command line chat client for interactive use and scripts
The chasqui command sends and receives messages and files, and manages
clusters of Chasqui servers.")
set(CPACK_COMPONENT_SIM_DESCRIPTION "deterministic fault simulator for the Chasqui chat server
The simulator runs servers and clients under network, disk and clock faults,
and can replay any run from its seed.")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/conffiles
  ${CMAKE_CURRENT_SOURCE_DIR}/postinst ${CMAKE_CURRENT_SOURCE_DIR}/prerm ${CMAKE_CURRENT_SOURCE_DIR}/postrm)
include(CPack)

chasqui_wanted(wanted release)
if(wanted)
  add_test(NAME packages.conversation COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.conversation PROPERTIES LABELS "release;packages" TIMEOUT 300 SKIP_RETURN_CODE 77)
  add_test(NAME packages.from_git COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR} from-git
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.from_git PROPERTIES LABELS "release;packages" TIMEOUT 900 RUN_SERIAL ON)
  add_test(NAME packages.rocksdb COMMAND ${CMAKE_SOURCE_DIR}/tests/deployment/package/rocksdb)
  set_tests_properties(packages.rocksdb PROPERTIES LABELS "release;packages" TIMEOUT 120)
  add_test(NAME packages.alerts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/prometheus/check ${CMAKE_BINARY_DIR}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.alerts PROPERTIES LABELS "release;packages" TIMEOUT 300)  # It may download promtool.
  chasqui_needs(chasquid chasqui)
  chasqui_needs(chasqui-sim package_files FOR packages.conversation)
endif()
