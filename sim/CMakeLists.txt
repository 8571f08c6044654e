# The simulator: the production node and client core in a simulated world.
#
# It needs the core with the points of core/base/points.h in it. Where CHASQUI_POINTS is on, the core has them anyway.
# Elsewhere the files that have points are compiled once more, for sim_core, which is linked whole and before the rest of
# the core. chasqui-sim-plain has chasquid's core: that both give the same hashes shows that the points change nothing
# while they are off. In both cases, a file that has a patch in mutants/ is compiled from its patched copy.
include(mutants)
set(rooms core_base core_wire core_client core_gateway core_replica core_shard core_fanout core_meta core_media core_api core_node core_restore core_backup core_identity)
add_library(sim_core INTERFACE)
if(CHASQUI_POINTS)
  # Only the core gets other options, so the check build shares the other libraries with the release build through ccache.
  foreach(room ${rooms})
    chasqui_use_mutants(${room})
    target_compile_definitions(${room} PRIVATE CHASQUI_SIMULATED=1)
    get_target_property(options ${room} COMPILE_OPTIONS)
    if(NOT -O0 IN_LIST options)
      chasqui_warm(${room})
    endif()
  endforeach()
  if(TARGET core_replica_test)  # Its tests switch single rules off (core/replica/rules.h).
    set_property(TARGET core_replica core_replica_test APPEND PROPERTY COMPILE_DEFINITIONS CHASQUI_SLOW_ASSERTS=1)
  endif()
else()
  set(with_points)
  foreach(room ${rooms})
    get_target_property(files ${room} SOURCES)
    if(NOT files)  # CHASQUI_WITHOUT
      continue()
    endif()
    foreach(file ${files})
      chasqui_has_points(has_points ${file})
      if(has_points)
        list(APPEND with_points ${file})
      endif()
    endforeach()
  endforeach()
  add_library(sim_points STATIC ${with_points})
  target_compile_definitions(sim_points PRIVATE CHASQUI_SIMULATED=1)
  target_link_libraries(sim_points PUBLIC ${rooms} PRIVATE chasqui_warnings)
  target_compile_options(sim_points PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)  # as for core_api
  chasqui_unity(sim_points)
  chasqui_use_mutants(sim_points)
  # The first definition counts. The second comes along if the linker finds some template there that it looks for.
  target_link_options(sim_core INTERFACE LINKER:--allow-multiple-definition)
  target_link_libraries(sim_core INTERFACE $<LINK_LIBRARY:WHOLE_ARCHIVE,sim_points>)
endif()
target_link_libraries(sim_core INTERFACE ${rooms})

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
if(CHASQUI_POINTS)
  chasqui_link_first(chasqui-sim core_node core_shard core_client core_gateway core_replica sim proto)
else()
  chasqui_link_first(chasqui-sim sim_points sim proto)
endif()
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
  set(libraries ${rooms} sim_points sim sim_spec)
  list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>")
  add_test(NAME checks.symbols COMMAND ${CMAKE_SOURCE_DIR}/ci/checks/symbols ${libraries})
  add_test(NAME checks.traces COMMAND ${CMAKE_SOURCE_DIR}/ci/checks/traces ${CMAKE_BINARY_DIR}/bin/chasquid ${sim_program})
  set_tests_properties(checks.symbols checks.traces PROPERTIES LABELS "release;checks" TIMEOUT 120)
  chasqui_needs(chasqui-sim-plain FOR sim.pair_points_change_nothing_while_off)
  chasqui_needs(chasquid FOR checks.traces)
endif()
