# Real processes with damaged disks and wrong clocks. `./dev nightly corruption` runs all 200 corruptions.
chasqui_wanted(wanted durability release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)

chasqui_scenarios(durability LABELS release durability TIMEOUT 400 PROPERTIES SKIP_RETURN_CODE 77)  # without MinIO
add_test(NAME durability.corruption
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/corruption.py ${CMAKE_BINARY_DIR}/bin --seeds 1..8 --jobs 2)
set_tests_properties(durability.corruption PROPERTIES LABELS "release;durability" TIMEOUT 400)

# These tests need real load, so they run in the release build. `sim` comes first because its histories use the core's IDs.
# They compile their two files of bench_harness, because that library would bring a second copy of the transport.
set(load ${CMAKE_SOURCE_DIR}/bench/harness)
chasqui_test(durability_test SOURCES kill9_test.cc short_chaos_test.cc ${load}/load_client.cc ${load}/frame_meter.cc
  DEPS sim runtime test_harness client_transport Boost::json util LABELS e2e release)
add_dependencies(durability_test chasquid chasqui chasqui-sim faulty_disk)
add_test(NAME durability.twenty_kills COMMAND durability_test --gtest_filter=Kill9.what_was_accepted*)
set_tests_properties(durability.twenty_kills PROPERTIES LABELS "release;durability" TIMEOUT 300 RUN_SERIAL ON
  ENVIRONMENT CHASQUI_ROUNDS=20)
chasqui_needs(durability_test FOR durability.twenty_kills)
