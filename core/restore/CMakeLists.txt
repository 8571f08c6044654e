chasqui_library(core_restore DEPS core_shard core_meta core_replica core_backup core_identity restore_proto TEST_DEPS core_testing)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(core_restore PRIVATE -Wno-subobject-linkage)  # as for core_api
endif()
chasqui_cold(core_restore)
