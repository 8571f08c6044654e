chasqui_library(core_api SUBDIRS accounts bots chat groups guests identity moderation push
  DEPS core_client core_gateway core_shard api_proto absl::time)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT core_api IN_LIST CHASQUI_WITHOUT)
  # In a unity build, GCC takes a coroutine frame that holds a file's local type for a type in a header.
  target_compile_options(core_api PRIVATE -Wno-subobject-linkage)
endif()
chasqui_cold(core_api)
