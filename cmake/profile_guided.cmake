# Profile-guided and link-time optimization of the libraries on a message's path (Clang). See packaging/optimize_server.
set(CHASQUI_PROFILE "" CACHE STRING "generate: instrument chasquid; use: optimize it with the recorded profile")
if(CHASQUI_PROFILE STREQUAL generate)
  set(profile_flags -fprofile-generate=${CMAKE_BINARY_DIR}/profiles)
elseif(CHASQUI_PROFILE STREQUAL use)
  # Code that the training does not reach stays optimized for speed.
  set(profile_flags -fprofile-use=${CMAKE_BINARY_DIR}/chasquid.profdata -flto=thin -w "SHELL:-mllvm -pgso=false")
elseif(CHASQUI_PROFILE)
  message(FATAL_ERROR "CHASQUI_PROFILE is '${CHASQUI_PROFILE}': set it to generate or use")
else()
  return()
endif()

foreach(target proto core_base core_wire core_gateway core_replica core_shard core_fanout core_node net storage runtime)
  target_compile_options(${target} PRIVATE ${profile_flags})
endforeach()
list(FILTER profile_flags EXCLUDE REGEX "^SHELL:")
target_link_options(chasquid PRIVATE ${profile_flags})
