# The simulator: the production node and client core in a simulated world.
#
# It links sim_core, the core with points. chasqui-sim-plain has chasquid's core: that both give the same hashes shows
# that the points change nothing while they are off.
include(points)

# The page of `run --html`, and the table of invariants that `why` quotes, as text in the program.
set(film "// Written by CMake.\n#include <string_view>\n\nnamespace chasqui::sim {\n")
function(embed_text name)
  set(texts "")
  foreach(file ${ARGN})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    file(READ ${file} text)
    if(file MATCHES "\\.js$")
      string(REGEX REPLACE "\n(import [^\n]*|export )" "\n" text "${text}")
    endif()
    string(APPEND texts "${text}")
  endforeach()
  set(film "${film}extern const std::string_view ${name};\nconst std::string_view ${name} = R\"film(${texts})film\";\n" PARENT_SCOPE)
endfunction()
embed_text(film_html film/film.html)
embed_text(film_css film/film.css)
embed_text(film_js film/elements.js film/chart.js film/cluster.js film/sequence.js film/film.js)
embed_text(simulator_reference ../docs/internals/simulator_reference.md)
string(APPEND film "}  // namespace chasqui::sim\n")
file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/film_page.cc CONTENT "@film@" @ONLY)

chasqui_library(sim SUBDIRS api world plan hostile trace disk invariants canaries report shrink explain history_file model film scenario TEST_DEPS sim_core TEST_LABELS sim release_too
  LONG_TESTS lies_test.cc regions_test.cc shrink/shrink_test.cc history_file/history_file_test.cc world_test.cc world/phones_test.cc
    world/hardware_test.cc world/blobs_test.cc plan/plan_test.cc film/film_test.cc explain/explain_test.cc
  DEPS core_testing core_backup core_client core_restore proto api_proto backup_proto absl::status absl::statusor absl::strings absl::btree absl::flat_hash_map absl::str_format)
target_sources(sim PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/film_page.cc)
add_subdirectory(model)
add_subdirectory(spec)
file(GLOB cli CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cli/*.cc)
add_library(sim_cli STATIC ${cli})
target_sources(sim_cli PRIVATE ${CMAKE_SOURCE_DIR}/runtime/config/config_text.cc
  ${CMAKE_SOURCE_DIR}/runtime/config/limits_text.cc)  # an operator's file is read as chasquid reads its own
find_package(tomlplusplus REQUIRED)
target_link_libraries(sim_cli PUBLIC sim PRIVATE chasqui_warnings tomlplusplus::tomlplusplus)
chasqui_unity(sim_cli)
chasqui_program(chasqui-sim SOURCES main.cc DEPS sim_cli sim sim_core)
chasqui_program(chasqui-sim-plain SOURCES main.cc DEPS sim_cli sim core_node core_client core_meta core_restore core_backup)
chasqui_warm(sim_cli chasqui-sim chasqui-sim-plain)
list(SUBLIST points_libraries 0 5 hottest)
chasqui_link_first(chasqui-sim ${hottest} sim proto)
if(NOT CHASQUI_SANITIZE)
  target_link_libraries(chasqui-sim PRIVATE PkgConfig::JEMALLOC)  # docs/decisions/0015-jemalloc.md
endif()

# The same seed gives the same hash in every build: one golden file for dev and release.
if(NOT CHASQUI_TESTS STREQUAL none AND NOT CHASQUI_TESTS STREQUAL threads)
  add_test(NAME sim.golden_hash COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_hash $<TARGET_FILE:chasqui-sim>
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(sim.golden_hash PROPERTIES LABELS "release_too;sim" TIMEOUT 120)
  chasqui_needs(chasqui-sim)
endif()

# Where they take a second instead of minutes: its search for a difference, and old plans that must pass and still get
# where they were made for.
chasqui_wanted(wanted sim release)
if(wanted)
  add_test(NAME sim.diverge COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_diverge $<TARGET_FILE:chasqui-sim>)
  set_tests_properties(sim.diverge PROPERTIES LABELS "release;sim" TIMEOUT 120)
  add_test(NAME sim.own_cluster COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_own_cluster $<TARGET_FILE:chasqui-sim>)
  set_tests_properties(sim.own_cluster PROPERTIES LABELS "release;sim" TIMEOUT 60)
  add_test(NAME sim.scenarios COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_scenarios.py $<TARGET_FILE:chasqui-sim>)
  set_tests_properties(sim.scenarios PROPERTIES LABELS "release;sim" TIMEOUT 900 PROCESSORS 2)
  add_test(NAME sim.slow_nodes COMMAND chasqui-sim run --slow-nodes --seeds 1..9)
  set_tests_properties(sim.slow_nodes PROPERTIES LABELS "release;sim" TIMEOUT 180)
  file(GLOB regressions CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tests/regressions/*.txt)
  add_test(NAME sim.regressions COMMAND chasqui-sim regressions ${regressions} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  # Each known answer of a node comes about: a judge shows nothing of one that is never asked for.
  add_test(NAME sim.answers COMMAND chasqui-sim answers --seeds 1..80 -j 2)
  set_tests_properties(sim.regressions PROPERTIES LABELS "release;sim" TIMEOUT 120)
  set_tests_properties(sim.answers PROPERTIES LABELS "release;sim" TIMEOUT 300 PROCESSORS 2)
endif()

# Pairs of runs that must have equal hashes (simulator.md, Determinism); the others are in `./dev nightly`.
chasqui_wanted(wanted release)
if(wanted)
  set(sim_program $<TARGET_FILE:chasqui-sim>)
  set(few "1 2 3 4 5 6 7 8")
  set(few_backwards "8 7 6 5 4 3 2 1")
  add_test(NAME sim.pair_order_memory_and_addresses COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_hashes
    "${sim_program} run --seeds 1..8 --keep-going --print-hash --seconds 20"
    "MALLOC_CONF=junk:true setarch -R ${sim_program} hashes ${few_backwards} --seconds 20")
  set_tests_properties(sim.pair_order_memory_and_addresses PROPERTIES LABELS "release;sim" TIMEOUT 120)
endif()

# These tests need the production core.
if(wanted AND NOT CHASQUI_POINTS)
  add_test(NAME sim.pair_points_change_nothing_while_off COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same_hashes
    "${sim_program} hashes ${few} --seconds 20 --points-off"
    "$<TARGET_FILE:chasqui-sim-plain> hashes ${few} --seconds 20 --points-off")
  set_tests_properties(sim.pair_points_change_nothing_while_off PROPERTIES LABELS "release;sim" TIMEOUT 120)
  set(libraries ${core_libraries} ${points_libraries} sim sim_spec)
  list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>")
  add_test(NAME checks.symbols COMMAND ${CMAKE_SOURCE_DIR}/ci/checks/symbols ${libraries})
  add_test(NAME checks.traces COMMAND ${CMAKE_SOURCE_DIR}/ci/checks/traces ${CMAKE_BINARY_DIR}/bin/chasquid ${sim_program})
  set_tests_properties(checks.symbols checks.traces PROPERTIES LABELS "release;checks" TIMEOUT 120)
  chasqui_needs(chasqui-sim-plain FOR sim.pair_points_change_nothing_while_off)
  chasqui_needs(chasquid FOR checks.traces)
endif()
