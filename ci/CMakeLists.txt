# The checks as CTest cases (label `checks`), so that the closing count of ./dev test is whole; and the long runs of
# programs that belong to no folder's own tests.
function(chasqui_check name)
  add_test(NAME checks.${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(checks.${name} PROPERTIES LABELS checks TIMEOUT 120)
endfunction()

chasqui_wanted(wanted checks)
if(wanted)
  foreach(check includes determinism points tidy pages format self_test)
    chasqui_check(${check} ${CMAKE_SOURCE_DIR}/ci/checks/${check})
  endforeach()
  chasqui_check(install_deps ${CMAKE_SOURCE_DIR}/ci/install_deps_test)
endif()

# The seeds and injected bugs are fixed. `./dev nightly` uses fresh seeds.
chasqui_wanted(wanted release)
if(wanted AND TARGET chasqui-sim)
  foreach(share canaries seeds large changing)
    add_test(NAME sim.${share} COMMAND ${CMAKE_SOURCE_DIR}/ci/sim_seeds $<TARGET_FILE:chasqui-sim> ${share}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(sim.${share} PROPERTIES LABELS "release;sim" TIMEOUT 300 PROCESSORS 2)
  endforeach()
endif()
chasqui_wanted(wanted sim)
if(wanted AND TARGET chasqui-sim AND CHASQUI_SANITIZE)
  add_test(NAME sim.small_seeds COMMAND ${CMAKE_SOURCE_DIR}/ci/sim_seeds $<TARGET_FILE:chasqui-sim> small
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim.small_seeds PROPERTIES LABELS sim TIMEOUT 600)
endif()
