# Unity builds (docs/decisions/0019-files-compiled-together.md).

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
  set(bytes 0)  # Edited files count too, so that editing one does not move the others.
  set(paths)
  foreach(file ${files})
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    file(SIZE ${file} file_bytes)
    math(EXPR bytes "${bytes} + ${file_bytes}")
    list(APPEND paths ${file})
  endforeach()
  math(EXPR groups "${bytes} / ${CHASQUI_UNITY_BYTES} + 1")
  foreach(file ${paths})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    if(path IN_LIST CHASQUI_EDITED)
      set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES COMPILE_OPTIONS -Wshadow)
      continue()
    endif()
    string(MD5 hash ${path})
    string(SUBSTRING ${hash} 0 6 hash)
    math(EXPR group "0x${hash} % ${groups}")
    set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP files_${group})
  endforeach()
  set_property(TARGET ${target} PROPERTY CHASQUI_GROUPED ON)
  set_property(GLOBAL APPEND PROPERTY CHASQUI_UNITY_TARGETS ${target})
endfunction()

# Replaces each group of sources with one file that includes them. Call it after all targets are complete. CMake's own
# unity files contain absolute paths, with which two clones would share nothing in ccache.
function(chasqui_write_unity_files)
  get_property(targets GLOBAL PROPERTY CHASQUI_UNITY_TARGETS)
  foreach(target ${targets})
    chasqui_write_unity_files_of(${target})
  endforeach()
endfunction()
function(chasqui_write_unity_files_of target)
  get_target_property(files ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(sources)
  set(groups)
  foreach(file ${files})
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${folder})
    get_source_file_property(group ${file} TARGET_DIRECTORY ${target} UNITY_GROUP)
    if(NOT group)
      list(APPEND sources ${file})
      continue()
    endif()
    cmake_path(IS_PREFIX CMAKE_BINARY_DIR ${file} is_generated)
    if(is_generated)
      list(APPEND generated_${group} ${file})
    endif()
    if(CHASQUI_COVERAGE)  # llvm-cov needs absolute paths.
    elseif(is_generated)  # The path must not name the preset.
      file(RELATIVE_PATH file ${CMAKE_BINARY_DIR}/unity ${file})
    else()
      file(RELATIVE_PATH file ${CMAKE_SOURCE_DIR} ${file})
    endif()
    string(APPEND includes_${group} "#include \"${file}\"\n")
    list(APPEND groups ${group})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  get_target_property(name ${target} CHASQUI_UNITY_NAME)  # A target can share objects with one of another name: see points.cmake.
  if(NOT name)
    set(name ${target})
  endif()
  foreach(group ${groups})
    set(file ${CMAKE_BINARY_DIR}/unity/${name}_${group}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${includes_${group}}")
    # The compiler reports another spelling of a generated file's path, so Ninja would notice a change one build late.
    set_property(SOURCE ${file} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS ${generated_${group}})
    list(APPEND sources ${file})
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${sources})
endfunction()
