# Compiles core sources with the injected bugs of sim/mutants/ (see its README.md).
#
# The target `mutants` writes the patched copies at build time, so editing a source or a patch needs no new configure
# step. It rewrites only the copies that change.
set(mutant_patches ${CMAKE_SOURCE_DIR}/sim/mutants)
set(mutant_copies ${CMAKE_BINARY_DIR}/mutants)

block()
  file(GLOB_RECURSE patches CONFIGURE_DEPENDS RELATIVE ${mutant_patches} ${mutant_patches}/*.patch)
  set(inputs ${mutant_patches}/mutants.py)
  set(outputs)
  foreach(patch ${patches})
    string(REGEX REPLACE "\\.patch$" "" path ${patch})
    if(NOT EXISTS ${CMAKE_SOURCE_DIR}/${path})
      message(FATAL_ERROR "${path} does not exist: move or delete sim/mutants/${patch} with its source file")
    endif()
    list(APPEND inputs ${CMAKE_SOURCE_DIR}/${path} ${mutant_patches}/${patch})
    list(APPEND outputs ${mutant_copies}/${path})
  endforeach()
  # llvm-cov would count the #line directives as lines of code. ci/coverage maps the line numbers itself.
  set(options --line-directives)
  if(CHASQUI_COVERAGE)
    set(options)
  endif()
  add_custom_command(OUTPUT ${outputs} DEPENDS ${inputs} COMMENT "Applying sim/mutants" VERBATIM
    COMMAND ${mutant_patches}/mutants.py --root ${CMAKE_SOURCE_DIR} apply ${mutant_copies} ${options})
  add_custom_target(mutants DEPENDS ${outputs})
endblock()

# chasqui_use_mutants(TARGET): replaces each source that has a patch with its patched copy. Call it after chasqui_unity,
# because the copy inherits the unity group and the options of its source.
function(chasqui_use_mutants target)
  get_target_property(files ${target} SOURCES)
  if(NOT files)  # CHASQUI_WITHOUT
    return()
  endif()
  set(sources)
  foreach(file ${files})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    if(NOT EXISTS ${mutant_patches}/${path}.patch)
      list(APPEND sources ${file})
      continue()
    endif()
    set(copy ${mutant_copies}/${path})
    list(APPEND sources ${copy})
    set_property(SOURCE ${copy} TARGET_DIRECTORY ${target} PROPERTY GENERATED ON)
    foreach(property UNITY_GROUP COMPILE_OPTIONS)
      get_source_file_property(value ${file} TARGET_DIRECTORY ${target} ${property})
      if(value)
        set_property(SOURCE ${copy} TARGET_DIRECTORY ${target} PROPERTY ${property} ${value})
      endif()
    endforeach()
    add_dependencies(${target} mutants)
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${sources})
endfunction()
