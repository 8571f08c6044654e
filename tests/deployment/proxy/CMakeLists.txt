# A cluster behind each configuration in packaging/proxy/. nginx is in the second tier, and the other two run nightly.
chasqui_wanted(wanted release)
if(wanted AND CHASQUI_WEB)
  chasqui_needs(chasquid chasqui)
  foreach(proxy nginx haproxy caddy)
    add_test(NAME proxy.${proxy} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR} ${proxy}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(proxy.${proxy} PROPERTIES LABELS "release;proxy" TIMEOUT 900 PROCESSORS 2 FIXTURES_REQUIRED web)
  endforeach()
  set_tests_properties(proxy.haproxy proxy.caddy PROPERTIES LABELS slow)
endif()
