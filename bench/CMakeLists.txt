# Programs that measure. Those of a real server print machine, limits profile and disk beside their figures.
if(NOT TARGET client_transport)
  add_subdirectory(${CMAKE_SOURCE_DIR}/net/client ${CMAKE_BINARY_DIR}/net/client)
endif()
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
add_subdirectory(harness)
set(servers cold compare fill group idle isolation latency readers realistic soak storm throughput)
list(TRANSFORM servers APPEND .cc OUTPUT_VARIABLE files)
list(APPEND files isolation/strangers.cc)
list(APPEND files realistic/kernel_counters.cc realistic/setup.cc realistic/store.cc realistic/traffic.cc)
list(APPEND files realistic/comparison.cc realistic/costs.cc realistic/rate_search.cc realistic/system_calls.cc)
list(APPEND files soak/caretaker.cc soak/history.cc soak/timeline.cc)
chasqui_program(bench_servers SOURCES harness/main.cc ${files} DEPS bench_harness Boost::json)
chasqui_unity(bench_servers)
add_dependencies(bench_servers chasquid)
chasqui_warm(bench_servers)
foreach(name ${servers})
  set(link ${CMAKE_BINARY_DIR}/bin/bench_${name})
  add_custom_command(OUTPUT ${link} COMMAND ${CMAKE_COMMAND} -E create_symlink bench_servers ${link}
    DEPENDS bench_servers COMMENT "" VERBATIM)
  add_custom_target(bench_${name} ALL DEPENDS ${link})
endforeach()

add_library(slow_reads MODULE cold/slow_reads.cc)
target_include_directories(slow_reads PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(slow_reads PRIVATE chasqui_warnings)
set_target_properties(slow_reads PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
add_dependencies(bench_cold slow_reads)

# It reads the heap size from jemalloc, which sanitizers replace.
if(NOT CHASQUI_SANITIZE)
  chasqui_program(bench_sessions SOURCES sessions.cc sessions/timed_cluster.cc
    DEPS bench_harness core_testing Boost::json PkgConfig::JEMALLOC)
  chasqui_warm(bench_sessions)
endif()

add_subdirectory(peers)

chasqui_program(storage_bench SOURCES storage_bench.cc DEPS storage)

chasqui_program(bench_sim SOURCES sim.cc DEPS sim sim_core)
chasqui_program(bench_scale SOURCES scale.cc DEPS sim core_node core_client core_meta core_restore)  # chasquid's core
chasqui_warm(storage_bench bench_sim bench_scale)
string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
target_compile_definitions(bench_sim PRIVATE
  CHASQUI_COMPILER="${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}"
  CHASQUI_FLAGS="${CMAKE_BUILD_TYPE}: ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")

# Tiny runs keep the benchmarks working. They verify deliveries, but not speed.
chasqui_wanted(wanted release)
if(wanted AND NOT CHASQUI_SANITIZE)
  # NAME is that of a benchmark, with an optional suffix after an underscore.
  function(smoke_test name)
    string(REGEX REPLACE "_.*" "" benchmark ${name})
    add_test(NAME bench.${name} COMMAND ${CMAKE_BINARY_DIR}/bin/bench_${benchmark} ${ARGN})
    set_tests_properties(bench.${name} PROPERTIES LABELS release TIMEOUT 120)
    chasqui_needs(bench_${benchmark} FOR bench.${name})
  endfunction()
  set(tiny --shards 4 --devices 40 --conversations 200 --rate 50 --warm-up 0 --seconds 1)
  smoke_test(realistic ${tiny} --ignore-pace)
  smoke_test(realistic_search ${tiny} --ignore-pace --against $<TARGET_FILE:chasquid> --runs 1 --find-rate --max-rate 75
    --max-p99 400 --step-seconds 1)
  set_tests_properties(bench.realistic_search PROPERTIES TIMEOUT 180)
  smoke_test(soak --shards 4 --devices 40 --conversations 200 --rate 50 --ramp 0 --minutes 0.1 --gib 0.004
    --max-growth 1000)
  smoke_test(cold ${tiny} --warm-conversations 2 --warm-rate 50 --rounds 1)
  smoke_test(compare $<TARGET_FILE:chasquid> --pairs 2 --window 1 --turn 8 --seconds 1 --runs 1)
  smoke_test(compare_threads --threads 1 2 --rate 200 --pairs 4 --turn 8 --seconds 1 --runs 1)
  smoke_test(readers --members 5 --messages 1 --spread 100)
  smoke_test(isolation --strangers 20 --pairs 2 --turns 1 --turn 1000)
  smoke_test(sessions --sessions 1000 --shards 6)
  # It compares counts at two sizes.
  add_test(NAME bench.aged COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/aged.py --small --programs ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(bench.aged PROPERTIES LABELS release TIMEOUT 900 SKIP_RETURN_CODE 77)
  chasqui_needs(bench_fill chasquid chasqui FOR bench.aged)
endif()
