# What the released version stored and said, held against this build's programs. One CTest case for each; what they look
# at, and how a new one is made, say `check` and `make`.
chasqui_wanted(wanted released release)
if(wanted)
  chasqui_needs(chasquid chasqui shifted_clock)
  foreach(case usage kept commands killed unfinalized frames cluster restored continued bucket recovered)
    add_test(NAME released.${case} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${CMAKE_BINARY_DIR}/bin ${case}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(released.${case} PROPERTIES LABELS "release;released" TIMEOUT 600)
  endforeach()
  set_tests_properties(released.bucket released.recovered PROPERTIES SKIP_RETURN_CODE 77)  # without MinIO
  set_tests_properties(released.killed released.unfinalized released.cluster released.bucket released.recovered
    PROPERTIES RESOURCE_LOCK released_peer_addresses)
endif()
# The same of their logs, without any program.
if(TARGET storage AND TARGET core_shard AND TARGET shard_model)
  chasqui_test(released_log_test SOURCES released_log_test.cc DEPS storage core_shard core_testing shard_model)
endif()
