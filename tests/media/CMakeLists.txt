# Clients and an object store that others have written, with the server as it is delivered.
chasqui_wanted(wanted release)
if(wanted)
  chasqui_needs(chasquid chasqui)
  foreach(test uploads objects objects_cluster objects_protocol objects_direct objects_faulty objects_health
      objects_slow_cluster)
    add_test(NAME media.${test} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR} ${test}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(media.${test} PROPERTIES LABELS "release;media" TIMEOUT 300 SKIP_RETURN_CODE 77)
  endforeach()
endif()
