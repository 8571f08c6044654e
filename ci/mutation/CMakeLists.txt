# The programs of `./dev mutants`: the simulator and the core's unit tests, over a core that pass.cc has instrumented.
# They share the release build's other libraries.
find_path(LLVM_HEADERS llvm/Passes/PassPlugin.h PATHS /usr/lib/llvm-19/include NO_DEFAULT_PATH REQUIRED)
add_library(mutation_pass MODULE pass.cc)
target_include_directories(mutation_pass SYSTEM PRIVATE ${LLVM_HEADERS})
target_link_libraries(mutation_pass PRIVATE chasqui_warnings)
chasqui_cold(mutation_pass)
add_custom_target(mutation_pass_linked DEPENDS mutation_pass)  # A compilation does not wait for a library to be linked.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS pass.cc)
file(MD5 ${CMAKE_CURRENT_SOURCE_DIR}/pass.cc pass_hash)

add_library(mutation_runtime OBJECT runtime.cc)
target_link_libraries(mutation_runtime PRIVATE chasqui_warnings)
if(NOT CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo)  # the linter's build
  return()
endif()

# All of the core is compiled again, or a unity group could inline an unmutated copy of a function.
set(libraries api backup base client fanout gateway identity media meta node replica restore shard wire)
list(TRANSFORM libraries PREPEND core_)
add_library(mutated_core INTERFACE)
target_link_libraries(mutated_core INTERFACE ${libraries})
target_link_options(mutated_core INTERFACE LINKER:--allow-multiple-definition)  # as for sim_core
target_sources(mutated_core INTERFACE $<TARGET_OBJECTS:mutation_runtime>)
add_custom_target(mutated_tests)

foreach(library ${libraries})
  get_target_property(sources ${library} SOURCES)
  add_library(mutated_${library} OBJECT ${sources})
  target_link_libraries(mutated_${library} PRIVATE ${library} proto)
  target_compile_definitions(mutated_${library} PRIVATE CHASQUI_SIMULATED=1)
  # The seed makes Ninja and ccache notice a changed pass.
  target_compile_options(mutated_${library} PRIVATE -w -O1 -gline-tables-only -fno-discard-value-names
    -fpass-plugin=$<TARGET_FILE:mutation_pass> -frandom-seed=${pass_hash})
  add_dependencies(mutated_${library} mutation_pass_linked)
  get_target_property(is_grouped ${library} CHASQUI_GROUPED)
  if(is_grouped)
    chasqui_unity(mutated_${library})
  endif()
  target_sources(mutated_core INTERFACE $<TARGET_OBJECTS:mutated_${library}>)

  string(REPLACE _ / folder ${library})
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${folder}/*_test.cc)
  if(tests)
    set(program mutated_${library}_test)
    add_executable(${program} ${tests})
    target_link_libraries(${program} PRIVATE mutated_core core_testing GTest::gmock GTest::gtest_main ${RAPIDCHECK_LIBRARY})
    target_compile_definitions(${program} PRIVATE CHASQUI_SIMULATED=1 CHASQUI_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
    target_compile_options(${program} PRIVATE -w)
    chasqui_cold(${program})
    chasqui_unity(${program})
    add_dependencies(mutated_tests ${program})
  endif()
endforeach()

chasqui_program(mutated_sim SOURCES ${CMAKE_SOURCE_DIR}/sim/main.cc DEPS sim_cli sim mutated_core)
chasqui_warm(mutated_sim)
