# Unity builds (docs/decisions/0019-files-compiled-together.md).

# chasqui_has_points(RESULT file): has it points of core/base/points.h, or bounds of few.h? Asked again whenever the file changes.
function(chasqui_has_points result file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} found REGEX "^#include \"core/base/(points|few)\\.h\"" LIMIT_COUNT 1)
  file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
  if(EXISTS ${CMAKE_SOURCE_DIR}/sim/mutants/${path}.patch)  # the patch adds points: see mutants.cmake
    set(found ON)
  endif()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# chasqui_unity(TARGET): its files are compiled together, CHASQUI_UNITY_BYTES at a time, since most of a compilation is
# reading headers. Compiled by itself is what CHASQUI_EDITED names (./dev keeps that list: files that somebody is at work
# on, and whose next build should be quick), and everything with -D CHASQUI_UNITY=OFF. Which group a file is in depends on
# its name alone, so that a new one does not move the others.
#
# What a file keeps for itself in an unnamed namespace must not clash with its neighbours': share it in a header or, in a
# test, put it into a namespace of the file's name.
function(chasqui_unity target)
  if(NOT CHASQUI_UNITY)
    return()
  endif()
  chasqui_use_pch(${target})
  get_target_property(files ${target} SOURCES)
  list(FILTER files INCLUDE REGEX "\\.cc$")
  # Of each kind its files, and the bytes of these and of those that are edited, who so do not move the others.
  set(points)
  set(points_bytes 0)
  set(files_bytes 0)
  set(others)
  foreach(file ${files})
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    file(SIZE ${file} file_bytes)
    set(has_points OFF)
    if(path MATCHES "^core/" AND NOT CHASQUI_POINTS)
      chasqui_has_points(has_points ${file})
    endif()
    if(has_points)
      math(EXPR points_bytes "${points_bytes} + ${file_bytes}")
    else()
      math(EXPR files_bytes "${files_bytes} + ${file_bytes}")
    endif()
    if(path IN_LIST CHASQUI_EDITED)
      set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES COMPILE_OPTIONS -Wshadow)
    elseif(has_points)  # sim/CMakeLists.txt compiles these once more
      list(APPEND points ${file})
    else()
      list(APPEND others ${file})
    endif()
  endforeach()
  chasqui_group(${target} points ${points_bytes} ${points})
  chasqui_group(${target} files ${files_bytes} ${others})
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()
function(chasqui_group target kind bytes)
  math(EXPR groups "${bytes} / ${CHASQUI_UNITY_BYTES} + 1")
  foreach(file ${ARGN})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    string(MD5 hash ${path})
    string(SUBSTRING ${hash} 0 6 hash)
    math(EXPR group "0x${hash} % ${groups}")
    set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${kind}_${group})
  endforeach()
endfunction()
