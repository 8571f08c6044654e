# chasqui_use_ccache(ROOT): compiles through ccache, if it is installed. ROOT is the repository's folder.
#
# Paths below ROOT become relative, so that build folders and clones share one cache. Depend mode saves a run of the
# preprocessor. Never allow include_file_mtime: a header that is saved during a compilation then leaves a wrong object in
# the cache. Clang is about a tenth faster with jemalloc and huge pages.
function(chasqui_use_ccache root)
  find_program(CCACHE ccache NO_CMAKE_FIND_ROOT_PATH)
  if(CCACHE)
    set(launcher env CCACHE_BASEDIR=${root} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
      CCACHE_SLOPPINESS=time_macros,pch_defines LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always ${CCACHE})
    set(CMAKE_C_COMPILER_LAUNCHER ${launcher} PARENT_SCOPE)
    set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher} PARENT_SCOPE)
  endif()
endfunction()
