# Real processes that choose or change their numbers of threads and shards.
chasqui_wanted(wanted sizing release)
if(NOT wanted)
  return()
endif()
foreach(scenario defaults shared_limits missing_store set_threads interrupted_set_threads larger_machine
    stored_shards shards_of_peers
    unreachable_stores)
  add_test(NAME sizing.${scenario} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sizing.py ${CMAKE_BINARY_DIR}/bin ${scenario})
  set_tests_properties(sizing.${scenario} PROPERTIES LABELS "release;sizing" TIMEOUT 300)
endforeach()
chasqui_needs(chasquid chasqui killed_at_rename)
