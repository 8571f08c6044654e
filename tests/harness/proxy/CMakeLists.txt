# The fault-injecting proxy needs only Node.js.
chasqui_wanted(wanted release)
if(wanted)
  add_test(NAME harness.proxy COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/proxy_test.mjs WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(harness.proxy PROPERTIES LABELS release TIMEOUT 120)
endif()
