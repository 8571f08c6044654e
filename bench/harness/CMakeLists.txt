# What the benchmarks share: devices by the hundred, and figures of the machine.
set(transport client_transport)
if(CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND NOT CHASQUI_OPTIMIZE_ALL)
  # The command line's copy is not optimized, and would be too slow to generate load.
  set(transport bench_transport)
  add_library(bench_transport STATIC EXCLUDE_FROM_ALL)
  get_target_property(sources client_transport SOURCES)
  target_sources(bench_transport PRIVATE ${sources})
  target_link_libraries(bench_transport PUBLIC net core_client)
  chasqui_unity(bench_transport)
endif()
chasqui_library(bench_harness DEPS test_harness ${transport} core_client core_base PkgConfig::SODIUM)
