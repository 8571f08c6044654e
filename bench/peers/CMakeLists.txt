# Only `./dev bench peers` and its smoke test build this program.
chasqui_program(bench_peers
  SOURCES broker.cc fleet.cc loop.cc main.cc mqtt_client.cc realistic_load.cc uniform_load.cc xmpp_client.cc
  DEPS bench_harness Boost::json)
set_target_properties(bench_peers PROPERTIES EXCLUDE_FROM_ALL ON)
chasqui_unity(bench_peers)

chasqui_wanted(wanted release)
if(wanted AND NOT CHASQUI_SANITIZE)
  add_test(NAME bench.peers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peers_test.py ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(bench.peers PROPERTIES LABELS release TIMEOUT 120)
  chasqui_needs(bench_peers bench_realistic bench_throughput bench_group FOR bench.peers)
endif()
