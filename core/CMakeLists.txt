# core: the I/O-free state machine. base, wire and client are targets of their own, so that a client never links the
# consensus library.

foreach(room base wire client gateway router replica shard fanout meta media identity restore backup api testing)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt)
    add_subdirectory(${room})
  endif()
endforeach()

chasqui_library(core_node
  SUBDIRS node node/accounts node/api node/cluster node/integrity node/messaging node/replication node/requests
  DEPS core_api core_gateway core_router core_replica core_shard core_fanout core_meta core_media core_wire proto
  TEST_DEPS core_testing core_client core_restore)
