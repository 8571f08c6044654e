# What `cmake --install build/release --prefix DIR` puts where, and the Debian packages of `./dev package`:
# chasqui-server, chasqui (the command line), chasqui-sim.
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
install(FILES prometheus/alerts.yml prometheus/dashboard.json DESTINATION share/chasqui/prometheus COMPONENT server)

foreach(component server client sim)
  install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION share/doc/chasqui-${component} RENAME copyright COMPONENT ${component})
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_OUTPUT_FILE_PREFIX ${CMAKE_SOURCE_DIR}/build/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL server client sim)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "The Chasqui maintainers")
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SERVER_PACKAGE_NAME chasqui-server)
set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME chasqui)
set(CPACK_DEBIAN_SIM_PACKAGE_NAME chasqui-sim)
set(CPACK_DEBIAN_CLIENT_PACKAGE_SUGGESTS "libvips-tools, ffmpeg")  # for previews
set(CPACK_COMPONENT_SERVER_DESCRIPTION "chat server with durable, replicated message storage")
set(CPACK_COMPONENT_CLIENT_DESCRIPTION "command line chat client for interactive use and scripts")
set(CPACK_COMPONENT_SIM_DESCRIPTION "deterministic fault simulator for the Chasqui chat server")
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/conffiles
  ${CMAKE_CURRENT_SOURCE_DIR}/postinst ${CMAKE_CURRENT_SOURCE_DIR}/prerm)
include(CPack)

chasqui_wanted(wanted release)
if(wanted)
  add_test(NAME packages.conversation COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.conversation PROPERTIES LABELS "release;packages" TIMEOUT 120)
  add_test(NAME packages.from_git COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR} from-git
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.from_git PROPERTIES LABELS "release;packages" TIMEOUT 900 RUN_SERIAL ON)
  add_test(NAME packages.alerts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/prometheus/check ${CMAKE_BINARY_DIR}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(packages.alerts PROPERTIES LABELS "release;packages" TIMEOUT 120)
endif()
