# Defines the target chasqui_rocksdb. CHASQUI_ROCKSDB selects the library:
#   auto     conda-forge's pinned build if micromamba can install it, otherwise the system's library
#   pinned   conda-forge's pinned build, or an error
#   system   the system's library (7.8.3 on Debian 12, for which storage/scan.cc has a workaround)
#   PATH     a prefix that contains include/rocksdb/ and lib/librocksdb.a
# The environment variable of the same name sets the default. Sanitizer builds use the system's library, so that
# `./dev test --all` runs the storage tests against both. packaging/check_rocksdb keeps older versions out of packages and images.

# The newest conda-forge build that links with Debian 12's libstdc++. 10.9 and later need the one of GCC 14.
set(rocksdb_version 10.2.1)
set(rocksdb_build ha25f284_0_default)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  set(rocksdb_build *_default)  # Each architecture has another build hash.
endif()

set(rocksdb_default auto)
if(CHASQUI_SANITIZE)
  set(rocksdb_default system)
elseif(NOT "$ENV{CHASQUI_ROCKSDB}" STREQUAL "")
  set(rocksdb_default $ENV{CHASQUI_ROCKSDB})
endif()
set(CHASQUI_ROCKSDB ${rocksdb_default} CACHE STRING "which RocksDB to link: auto, pinned, system, or an installation prefix")

# Sets RESULT to the prefix of the pinned build, or to "system" if it cannot be installed and CHASQUI_ROCKSDB is auto.
function(chasqui_install_rocksdb result)
  set(prefix ${CMAKE_SOURCE_DIR}/.cache/rocksdb-${rocksdb_version})
  find_program(MICROMAMBA micromamba)
  if(MICROMAMBA AND NOT EXISTS ${prefix}/installed)
    file(REMOVE_RECURSE ${prefix})
    execute_process(COMMAND ${MICROMAMBA} create --quiet --yes --no-deps --prefix ${prefix} --override-channels
      --channel conda-forge rocksdb=${rocksdb_version}=${rocksdb_build} RESULT_VARIABLE failed TIMEOUT 300)
    if(failed AND CHASQUI_ROCKSDB STREQUAL pinned)
      message(FATAL_ERROR "micromamba cannot install RocksDB ${rocksdb_version} from conda-forge. "
        "Fix the error above, or set CHASQUI_ROCKSDB to the prefix of your own build.")
    elseif(failed)
      message(WARNING "micromamba cannot install RocksDB ${rocksdb_version}; this build uses the system's library")
      set_property(CACHE CHASQUI_ROCKSDB PROPERTY VALUE system)
    else()
      file(TOUCH ${prefix}/installed)
    endif()
  endif()
  if(NOT EXISTS ${prefix}/installed)
    if(CHASQUI_ROCKSDB STREQUAL pinned)
      message(FATAL_ERROR "Cannot fetch RocksDB ${rocksdb_version} because micromamba is not installed. "
        "Install it, or set CHASQUI_ROCKSDB to the prefix of your own build.")
    endif()
    set(prefix system)
  endif()
  set(${result} ${prefix} PARENT_SCOPE)
endfunction()

set(rocksdb_prefix ${CHASQUI_ROCKSDB})
if(rocksdb_prefix MATCHES "^(auto|pinned)$")
  chasqui_install_rocksdb(rocksdb_prefix)
endif()

add_library(chasqui_rocksdb INTERFACE)
if(rocksdb_prefix STREQUAL system)
  find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
  target_link_libraries(chasqui_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
elseif(EXISTS ${rocksdb_prefix}/lib/librocksdb.a)
  # Only RocksDB's own headers are exposed: the prefix may also contain another Protobuf or OpenSSL.
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/rocksdb-include)
  file(CREATE_LINK ${rocksdb_prefix}/include/rocksdb ${CMAKE_BINARY_DIR}/rocksdb-include/rocksdb SYMBOLIC)
  target_include_directories(chasqui_rocksdb SYSTEM INTERFACE ${CMAKE_BINARY_DIR}/rocksdb-include)
  target_link_libraries(chasqui_rocksdb INTERFACE ${rocksdb_prefix}/lib/librocksdb.a snappy lz4 zstd z bz2
    Threads::Threads ${CMAKE_DL_LIBS})
else()
  message(FATAL_ERROR "CHASQUI_ROCKSDB: ${rocksdb_prefix}/lib/librocksdb.a does not exist. "
    "Set it to auto, pinned, system, or the absolute path of a prefix that contains the static library.")
endif()
