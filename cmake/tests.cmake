# Registers tests, and tells ci/run_tests what it must build for each of them.
#
# A test's labels select the builds that register it:
#   no label     the dev build (sanitizers, all assertions)
#   release      the release build: real processes under load, long simulations
#   release_too  both; in the release build, the names start with "release."
#   threads      the dev build and the tsan build, where the names start with "tsan."
#   slow         the same builds as without it, but only ./dev nightly runs the test
# CHASQUI_TESTS selects a build's share: dev, release, threads, all (the check build) or none.
# ci/extended_tests.txt defines the two tiers. The first runs in the check build, except for ci/own_build_tests.txt.

add_custom_target(chasqui_tests)  # every test of this build, and what they run

# One line for each GoogleTest program: its name, the prefix of its tests' names, its labels and its sources.
set(test_programs_file ${CMAKE_BINARY_DIR}/test_programs.tsv)
file(WRITE ${test_programs_file} "")

# chasqui_needs(TARGET... [FOR test...]): the named script tests, or all in this folder, run these targets.
function(chasqui_needs)
  cmake_parse_arguments(arg "" "" "FOR" ${ARGN})
  add_dependencies(chasqui_tests ${arg_UNPARSED_ARGUMENTS})
  list(TRANSFORM arg_UNPARSED_ARGUMENTS PREPEND needs= OUTPUT_VARIABLE labels)
  if(arg_FOR)
    set_property(TEST ${arg_FOR} APPEND PROPERTY LABELS ${labels})
  else()
    # CTest does not pass a directory's labels to a test that has another WORKING_DIRECTORY.
    list(JOIN labels " " arguments)
    cmake_language(EVAL CODE "cmake_language(DEFER CALL chasqui_label_all_tests ${arguments})")
  endif()
endfunction()

function(chasqui_label_all_tests)
  get_directory_property(tests TESTS)
  set_property(TEST ${tests} APPEND PROPERTY LABELS ${ARGN})
endfunction()

# chasqui_wanted(RESULT label...): is a test with these labels part of this build?
function(chasqui_wanted result)
  set(wanted OFF)
  if(CHASQUI_FUZZ OR CHASQUI_TESTS STREQUAL none)
  elseif(CHASQUI_TESTS STREQUAL all)
    set(wanted ON)
  elseif(CHASQUI_TESTS STREQUAL dev)
    if(NOT release IN_LIST ARGN)
      set(wanted ON)
    endif()
  elseif(CHASQUI_TESTS IN_LIST ARGN OR ${CHASQUI_TESTS}_too IN_LIST ARGN)
    set(wanted ON)
  endif()
  set(${result} ${wanted} PARENT_SCOPE)
endfunction()

# chasqui_test(NAME SOURCES file... [DEPS target...] [LABELS label...] [TIMEOUT seconds] [SERIAL]): GoogleTest with its
# own main, one CTest case for each TEST.
function(chasqui_test name)
  cmake_parse_arguments(arg "SERIAL" "TIMEOUT" "SOURCES;DEPS;LABELS" ${ARGN})
  chasqui_wanted(wanted ${arg_LABELS})
  if(NOT wanted)
    return()
  endif()
  add_executable(${name} ${arg_SOURCES})
  add_dependencies(chasqui_tests ${name})
  target_link_libraries(${name} PRIVATE chasqui_options chasqui_warnings ${arg_DEPS} GTest::gtest GTest::gmock
    GTest::gtest_main ${RAPIDCHECK_LIBRARY})
  target_compile_definitions(${name} PRIVATE CHASQUI_SOURCE_DIR="${CMAKE_SOURCE_DIR}"
    CHASQUI_BIN_DIR="${CMAKE_BINARY_DIR}/bin")
  if(release IN_LIST arg_LABELS)
    chasqui_warm(${name})
  else()  # Unit tests spend their time in the libraries.
    chasqui_cold(${name})
    if(NOT CHASQUI_TESTS STREQUAL release)
      set_property(TARGET ${name} PROPERTY CHASQUI_UNIT_TEST ON)
    endif()
  endif()
  chasqui_unity(${name})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)  # so that one that takes half a minute passes on a slow machine beside others
  endif()
  set(prefix "")
  if(CHASQUI_TESTS STREQUAL threads)
    set(prefix tsan.)
  elseif(CHASQUI_TESTS STREQUAL release AND release_too IN_LIST arg_LABELS)
    set(prefix release.)
  endif()
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  file(APPEND ${test_programs_file} "${name}\t${prefix}\t${arg_LABELS}\t${arg_SOURCES}\n")
  # One label alone: of a list the discovery keeps the first, and takes the others for names of properties.
  set(label ${arg_LABELS})
  if(slow IN_LIST arg_LABELS)
    set(label slow)
  elseif(arg_LABELS)
    list(GET arg_LABELS 0 label)
  endif()
  set(properties TIMEOUT ${arg_TIMEOUT})
  if(label)
    list(APPEND properties LABELS ${label})
  endif()
  if(arg_SERIAL)
    list(APPEND properties RUN_SERIAL ON)
  endif()
  include(GoogleTest)
  if(prefix)  # CMake 3.31 warns of an empty one.
    list(PREPEND prefix TEST_PREFIX)
  endif()
  gtest_discover_tests(${name} DISCOVERY_TIMEOUT 120 DISCOVERY_MODE PRE_TEST ${prefix}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} PROPERTIES ${properties})
endfunction()
