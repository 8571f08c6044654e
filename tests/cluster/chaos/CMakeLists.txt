# Clusters of real processes under faults, judged by chasqui-sim. In the release build alone: it is about real load and real
# time. Slow: `./dev chaos` and `./dev nightly` run them; `./dev test --all` has a minute of chaos.
file(GLOB sources CONFIGURE_DEPENDS *_test.cc)
# `sim` before the core's rooms: its lines of a history use their ids.
chasqui_test(cluster_test SOURCES ${sources} DEPS sim runtime bench_harness Boost::json util LABELS cluster release slow
  TIMEOUT 900 SERIAL)
if(TARGET cluster_test)
  add_dependencies(cluster_test chasquid chasqui chasqui-sim faulty_disk)
  add_test(NAME cluster.chaos_minute COMMAND ${CMAKE_SOURCE_DIR}/ci/chaos_minute $<TARGET_FILE:cluster_test>
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(cluster.chaos_minute PROPERTIES LABELS "cluster;release" TIMEOUT 300 RUN_SERIAL ON)
  add_test(NAME cluster.rescue COMMAND cluster_test --gtest_filter=Rescue.* WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(cluster.rescue PROPERTIES LABELS "cluster;release" TIMEOUT 300)
  add_test(NAME cluster.slow_node COMMAND cluster_test --gtest_filter=SlowNode.* WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(cluster.slow_node PROPERTIES LABELS "cluster;release" TIMEOUT 400 RUN_SERIAL ON)
  chasqui_needs(cluster_test FOR cluster.slow_node cluster.chaos_minute cluster.rescue)
endif()
