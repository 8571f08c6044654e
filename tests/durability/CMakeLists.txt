# Real processes with damaged disks and wrong clocks. `./dev nightly corruption` runs all 200 corruptions.
chasqui_wanted(wanted durability release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)

function(durability_test name script)
  add_test(NAME durability.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_BINARY_DIR}/bin ${ARGN})
  set_tests_properties(durability.${name} PROPERTIES LABELS "release;durability" TIMEOUT 400)
endfunction()

durability_test(corruption corruption.py --seeds 1..8 --jobs 2)
foreach(scenario check_and_verify repair_from_memory identity_files background_repair repair_without_majority
    repair_in_a_grown_cluster file_lost_everywhere standalone_clock cluster_clock purge deleted_group)
  durability_test(${scenario} scenarios.py ${scenario})
endforeach()

# This test needs real load, so it runs in the release build. `sim` comes first because its histories use the core's IDs.
chasqui_test(e2e_kill9_test SOURCES kill9_test.cc DEPS sim runtime bench_harness Boost::json util LABELS e2e release
  TIMEOUT 300 SERIAL)
add_dependencies(e2e_kill9_test chasquid chasqui chasqui-sim)
