chasqui_library(core_backup DEPS core_base core_wire core_identity backup_proto)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(core_backup PRIVATE -Wno-subobject-linkage)  # as for core_api
endif()
chasqui_warm(core_backup)  # The simulator runs thousands of its rounds.
