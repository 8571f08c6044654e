# The launcher of chasquid for Node.js tests.
chasqui_wanted(wanted release)
if(wanted)
  chasqui_needs(chasquid)
  add_test(NAME harness.node COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/launcher_test.mjs WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(harness.node PROPERTIES LABELS release TIMEOUT 300 ENVIRONMENT CHASQUI_BIN_DIR=${CMAKE_BINARY_DIR}/bin)
endif()
