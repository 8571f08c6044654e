# chasqui.wasm: the client core, its sources unchanged, for JavaScript. A build of its own: web/build calls it.
#
# Object libraries: GNU ar makes no index of wasm objects, and --gc-sections leaves out what nobody calls. The libraries
# are compiled in few large pieces, since most of a compilation is reading headers.
cmake_minimum_required(VERSION 3.25)
project(chasqui_wasm LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)  # all of a target's files are one piece
set(LIBRARIES ${CMAKE_BINARY_DIR}/../libraries CACHE PATH "as `libraries` has fetched them")
file(REAL_PATH ${CMAKE_SOURCE_DIR}/../../.. root)
file(REAL_PATH ${LIBRARIES} libraries)

include(${root}/cmake/compiler_cache.cmake)
chasqui_use_ccache(${root})

# Assertions name files: the same bytes wherever it is built.
add_compile_options(-ffunction-sections -fdata-sections -ffile-prefix-map=${libraries}/= -ffile-prefix-map=${root}/=
  -ffile-prefix-map=${CMAKE_BINARY_DIR}/=)
add_compile_definitions(NDEBUG)
# Nothing needs run-time type information, and the first page load would include it.
add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fno-rtti>)
add_compile_definitions(GOOGLE_PROTOBUF_NO_RTTI)

# ------------------------------------------------------------------------------------------------------ the libraries

set(blake2b ${libraries}/libsodium/src/libsodium/crypto_generichash/blake2b)
add_library(sodium OBJECT ${blake2b}/../crypto_generichash.c ${blake2b}/ref/blake2b-ref.c ${blake2b}/ref/blake2b-compress-ref.c
  ${blake2b}/ref/generichash_blake2b.c ${libraries}/libsodium/src/libsodium/sodium/core.c
  ${libraries}/libsodium/src/libsodium/sodium/utils.c)
set(sodium_headers ${libraries}/libsodium/src/libsodium/include)
target_include_directories(sodium SYSTEM PRIVATE ${sodium_headers}/sodium ${sodium_headers})
target_compile_definitions(sodium PRIVATE CONFIGURED=1 _WASI_EMULATED_SIGNAL _WASI_EMULATED_MMAN)
target_compile_options(sodium PRIVATE -w)

# library(NAME FOLDER ONE_BY_ONE file... TOGETHER file...)
function(library name folder)
  cmake_parse_arguments(arg "" "" "ONE_BY_ONE;TOGETHER" ${ARGN})
  list(TRANSFORM arg_ONE_BY_ONE PREPEND ${folder}/)
  list(TRANSFORM arg_TOGETHER PREPEND ${folder}/)
  add_library(${name} OBJECT ${arg_ONE_BY_ONE} ${arg_TOGETHER})
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON)
  set_source_files_properties(${arg_ONE_BY_ONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  target_compile_options(${name} PRIVATE -w)
endfunction()

library(absl ${libraries}/abseil/absl
  ONE_BY_ONE strings/numbers.cc  # its names clash with others
  TOGETHER base/internal/raw_logging.cc base/internal/throw_delegate.cc base/internal/spinlock.cc
  base/internal/spinlock_wait.cc base/internal/cycleclock.cc base/internal/unscaledcycleclock.cc base/log_severity.cc
  container/internal/raw_hash_set.cc container/internal/hashtablez_sampler.cc
  container/internal/hashtablez_sampler_force_weak_definition.cc hash/internal/hash.cc hash/internal/city.cc
  hash/internal/low_level_hash.cc numeric/int128.cc status/status.cc status/statusor.cc status/status_payload_printer.cc
  strings/ascii.cc strings/charconv.cc strings/cord.cc strings/escaping.cc strings/internal/charconv_bigint.cc
  strings/internal/charconv_parse.cc strings/internal/cord_internal.cc strings/internal/cord_rep_btree.cc
  strings/internal/cord_rep_btree_navigator.cc strings/internal/cord_rep_btree_reader.cc
  strings/internal/cord_rep_consume.cc strings/internal/cord_rep_crc.cc strings/internal/cord_rep_ring.cc
  strings/internal/cordz_functions.cc strings/internal/cordz_handle.cc strings/internal/cordz_info.cc
  strings/internal/escaping.cc strings/internal/memutil.cc strings/internal/utf8.cc strings/match.cc
  strings/str_cat.cc strings/string_view.cc debugging/stacktrace.cc debugging/symbolize.cc
  debugging/internal/demangle.cc)
target_sources(absl PRIVATE one_thread.cc)
target_include_directories(absl SYSTEM PUBLIC ${libraries}/abseil)

file(STRINGS ${libraries}/protobuf/cmake/libprotobuf-lite.cmake protobuf_files REGEX "[.]cc$")
list(TRANSFORM protobuf_files REPLACE "^ *[$]{protobuf_SOURCE_DIR}/src/google/protobuf/" "")
library(protobuf ${libraries}/protobuf/src/google/protobuf TOGETHER ${protobuf_files})
set_target_properties(protobuf PROPERTIES UNITY_BUILD_CODE_AFTER_INCLUDE
  "#ifdef PROTOBUF_NAMESPACE\n#include <google/protobuf/port_undef.inc>\n#endif")  # not all of its files clean up
target_include_directories(protobuf SYSTEM PUBLIC ${libraries}/protobuf/src)

# ------------------------------------------------------------------------------------------------------ the languages

# `lite`: without reflection, whatever the .proto says.
find_program(protoc protoc REQUIRED NO_CMAKE_FIND_ROOT_PATH)
set(generated ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
foreach(name proto/client web/core/web)
  add_custom_command(OUTPUT ${generated}/${name}.pb.cc ${generated}/${name}.pb.h
    COMMAND ${protoc} --proto_path=${root} --cpp_out=lite:${generated} ${name}.proto
    DEPENDS ${root}/proto/client.proto ${root}/${name}.proto)
  list(APPEND protos ${generated}/${name}.pb.cc)
endforeach()
add_library(proto OBJECT ${protos})
target_include_directories(proto SYSTEM PUBLIC ${generated})
target_link_libraries(proto PUBLIC protobuf)
target_compile_options(proto PRIVATE -w)

# ----------------------------------------------------------------------------------------------------------- the core

file(GLOB core_files CONFIGURE_DEPENDS ${root}/core/base/*.cc ${root}/core/client/*.cc)
list(FILTER core_files EXCLUDE REGEX "_test.cc$|/keys.cc$")
add_library(core OBJECT ${core_files} ../boundary.cc ../happenings.cc)
set_target_properties(core PROPERTIES UNITY_BUILD ON)
target_include_directories(core PUBLIC ${root})
target_include_directories(core SYSTEM PUBLIC ${sodium_headers} ${libraries}/xxhash)
target_link_libraries(core PUBLIC proto absl)
target_compile_options(core PRIVATE -Wall -Wextra)

function(program name)
  add_executable(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE core proto absl protobuf sodium)
  target_link_options(${name} PRIVATE -Wl,--gc-sections -Wl,--strip-all -Wl,-z,stack-size=262144)
  set_target_properties(${name} PROPERTIES SUFFIX .wasm)
endfunction()
program(chasqui ../wasm.cc)
target_link_options(chasqui PRIVATE -mexec-model=reactor)
program(trace ../trace.cc)

file(GLOB metadata_files CONFIGURE_DEPENDS ${root}/cli/media/camera_data*.cc)
list(FILTER metadata_files EXCLUDE REGEX "_test.cc$")
add_executable(metadata ../metadata.cc ${metadata_files} ${root}/net/http/file_type.cc)
target_include_directories(metadata PRIVATE ${root})
target_link_libraries(metadata PRIVATE absl)
target_link_options(metadata PRIVATE -Wl,--gc-sections -Wl,--strip-all -mexec-model=reactor)
set_target_properties(metadata PROPERTIES SUFFIX .wasm UNITY_BUILD ON)

# ------------------------------------------------------------------------------------------------ the core's own tests

# Not optimized, so that they compile quickly; the core that they call is the one that is delivered.
set(googletest /usr/src/googletest)
file(GLOB test_files CONFIGURE_DEPENDS ${root}/core/client/*_test.cc)
library(googletest ${googletest} TOGETHER googletest/src/gtest-all.cc googlemock/src/gmock-all.cc googlemock/src/gmock_main.cc)
target_include_directories(googletest SYSTEM PUBLIC ${googletest}/googletest/include ${googletest}/googlemock/include
  PRIVATE ${googletest}/googletest ${googletest}/googlemock)
target_compile_definitions(googletest PUBLIC GTEST_HAS_STREAM_REDIRECTION=0 _WASI_EMULATED_SIGNAL)
target_compile_options(googletest PUBLIC -O0)
program(unit_tests ${test_files})
set_target_properties(unit_tests PROPERTIES UNITY_BUILD ON)
target_include_directories(unit_tests PRIVATE laws)
target_link_libraries(unit_tests PRIVATE googletest wasi-emulated-signal)
