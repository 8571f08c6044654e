# Real processes with damaged disks and wrong clocks. `./dev nightly corruption` runs all 200 corruptions.
chasqui_wanted(wanted durability release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)

chasqui_scenarios(durability LABELS release durability TIMEOUT 400)
add_test(NAME durability.corruption
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/corruption.py ${CMAKE_BINARY_DIR}/bin --seeds 1..8 --jobs 2)
set_tests_properties(durability.corruption PROPERTIES LABELS "release;durability" TIMEOUT 400)

# This test needs real load, so it runs in the release build. `sim` comes first because its histories use the core's IDs.
chasqui_test(e2e_kill9_test SOURCES kill9_test.cc DEPS sim runtime bench_harness Boost::json util LABELS e2e release
  TIMEOUT 300 SERIAL)
add_dependencies(e2e_kill9_test chasquid chasqui chasqui-sim)
