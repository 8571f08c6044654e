# libraft is built from its pinned source, because Debian 12 and Ubuntu 24.04 package older versions (decision 0066).
set(CHASQUI_RAFT debian CACHE STRING "how libraft is built. debian: with Debian's options. checked: with assertions, ASan and UBSan")
if(CHASQUI_RAFT STREQUAL checked)
  set(raft ${CMAKE_SOURCE_DIR}/build/raft-checked)
elseif(CHASQUI_RAFT STREQUAL debian)
  set(raft ${CMAKE_SOURCE_DIR}/build/raft)
else()
  message(FATAL_ERROR "CHASQUI_RAFT is ${CHASQUI_RAFT}: set it to debian or checked")
endif()
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/ci/build_raft ${raft} ${CHASQUI_RAFT} COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${CMAKE_SOURCE_DIR}/ci/build_raft ${CMAKE_SOURCE_DIR}/ci/pinned_sources.txt ${raft}/version)
if(NOT TARGET raft_static)
  add_library(raft_static STATIC IMPORTED GLOBAL)
  set_target_properties(raft_static PROPERTIES IMPORTED_LOCATION ${raft}/libraft.a INTERFACE_INCLUDE_DIRECTORIES ${raft}/include)
endif()

chasqui_library(core_replica DEPS core_base proto raft_static absl::status absl::statusor absl::strings)

# With sanitizers, the tests use libraft with its assertions if ci/build-raft-checked has built it, as ./dev test --all does.
# All of that archive comes first, so the linker takes nothing from the unchecked one.
set(checked ${CMAKE_SOURCE_DIR}/build/raft-checked/libraft.a)
if(TARGET core_replica_test AND EXISTS ${checked} AND CHASQUI_SANITIZE MATCHES address AND CHASQUI_RAFT STREQUAL debian)
  target_link_options(core_replica_test PRIVATE LINKER:--whole-archive ${checked} LINKER:--no-whole-archive)
  set_property(TARGET core_replica_test PROPERTY LINK_DEPENDS ${checked})
endif()
