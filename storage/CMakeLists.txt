# The node's disk: store and log on RocksDB, and the few files beside it.
include(rocksdb)
# The dev build tests the system's RocksDB. The release build repeats these tests if it links another one.
set(labels)
if(CHASQUI_TESTS STREQUAL release AND NOT rocksdb_prefix STREQUAL system)
  set(labels release_too)
endif()
chasqui_library(storage DEPS core_base proto absl::status absl::statusor absl::strings absl::span chasqui_rocksdb
  TEST_DEPS storage_writer TEST_LABELS ${labels})

# A process that crash_test.cc kills.
add_library(storage_writer STATIC crash_writer/writer.cc crash_writer/fill_disk.cc crash_writer/installer.cc)
target_link_libraries(storage_writer PUBLIC storage PRIVATE chasqui_warnings)
chasqui_program(storage_crash_writer SOURCES crash_writer/main.cc DEPS storage_writer)
set_target_properties(storage_writer storage_crash_writer PROPERTIES EXCLUDE_FROM_ALL ON)
if(TARGET storage_test)
  add_dependencies(storage_test storage_crash_writer)
endif()

# The same suite over the store in memory, without the rest of core that its target brings.
chasqui_test(store_conformance_test SOURCES conformance/mem_store_test.cc ${CMAKE_SOURCE_DIR}/core/testing/mem_store.cc
  DEPS core_base absl::btree)
