# The checks as CTest cases (label `checks`), so that the closing count of ./dev test is whole; and the long runs of
# programs that belong to no folder's own tests.
function(chasqui_check name)
  add_test(NAME checks.${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(checks.${name} PROPERTIES LABELS checks TIMEOUT 120)
endfunction()

chasqui_wanted(wanted checks)
if(wanted)
  foreach(check includes determinism points invariants tidy pages format version self_test)
    chasqui_check(${check} ${CMAKE_SOURCE_DIR}/ci/checks/${check})
  endforeach()
  chasqui_check(install_deps ${CMAKE_SOURCE_DIR}/ci/install_deps_test)
  chasqui_check(workflows ${CMAKE_SOURCE_DIR}/ci/checks/workflows)
  set_tests_properties(checks.workflows PROPERTIES SKIP_RETURN_CODE 77)
  chasqui_check(run_tests ${CMAKE_SOURCE_DIR}/ci/run_tests_test.py)
  chasqui_check(unlinted_files ${CMAKE_SOURCE_DIR}/ci/unlinted_files_test.py)
  chasqui_check(mutation ${CMAKE_SOURCE_DIR}/ci/mutation/measure_test.py)
endif()

if(CHASQUI_POINTS AND CHASQUI_TESTS STREQUAL all)
  chasqui_check(injected_bugs_cannot_be_installed sh -c [[cmake --install "$0" --prefix "$0/installed" 2>&1 | grep "injected bugs"]]
    ${CMAKE_BINARY_DIR})
endif()

# The seeds and injected bugs are fixed. `./dev nightly` uses fresh seeds.
function(chasqui_seeds name kind count)
  add_test(NAME sim.${name} COMMAND ${CMAKE_SOURCE_DIR}/ci/sim_seeds $<TARGET_FILE:chasqui-sim> ${kind} ${count}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim.${name} PROPERTIES LABELS "${seed_labels}" TIMEOUT 1200 PROCESSORS 2)
  chasqui_needs(chasqui-sim FOR sim.${name})
endfunction()

chasqui_wanted(wanted release)
if(wanted)
  set(seed_labels release sim)
  chasqui_seeds(few_seeds seeds 8)  # for ./dev check quick
  chasqui_seeds(seeds seeds 50)
  chasqui_seeds(large large 3)
  chasqui_seeds(cells cells 6)
  chasqui_seeds(changing changing 6)
  chasqui_seeds(more_seeds seeds 300)
  chasqui_seeds(more_large large 20)
  chasqui_seeds(more_changing changing 40)
  chasqui_seeds(more_cells cells 40)
  chasqui_seeds(canaries canaries 10)
endif()
chasqui_wanted(wanted sim)
if(wanted AND CHASQUI_SANITIZE)
  set(seed_labels sim)
  chasqui_seeds(small_seeds small 6)
endif()

option(CHASQUI_MUTATION "define the targets of ./dev mutants, which need LLVM's headers" OFF)
if(CHASQUI_MUTATION)
  add_subdirectory(mutation EXCLUDE_FROM_ALL)
endif()
