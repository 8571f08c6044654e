# Registers the scenarios of Python scripts as tests. tests/harness/pyharness/scenarios.py defines their decorators.

# chasqui_scenarios(PREFIX LABELS label... TIMEOUT seconds [SCRIPTS file...] [COMMAND word...] [PROPERTIES name value...])
#
# Adds the test PREFIX.NAME for each function NAME that has the decorator @scenario or @slow_scenario. SCRIPTS defaults
# to all Python files of the current folder. The test runs COMMAND NAME, and COMMAND defaults to the script and the
# folder of the built programs.
function(chasqui_scenarios prefix)
  cmake_parse_arguments(arg "" "TIMEOUT" "LABELS;SCRIPTS;COMMAND;PROPERTIES" ${ARGN})
  if(NOT arg_SCRIPTS)
    file(GLOB arg_SCRIPTS CONFIGURE_DEPENDS *.py)
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${arg_SCRIPTS})
  foreach(script ${arg_SCRIPTS})
    cmake_path(ABSOLUTE_PATH script)
    set(command ${script} ${CMAKE_BINARY_DIR}/bin)
    if(arg_COMMAND)
      set(command ${arg_COMMAND})
    endif()
    file(READ ${script} text)
    string(REGEX MATCHALL "\n@(slow_)?scenario(\ndef [A-Za-z0-9_]+)?" definitions "${text}")
    foreach(definition ${definitions})
      if(NOT definition MATCHES "def (.+)")
        message(FATAL_ERROR "${script} has a scenario without a name: put its decorator alone on the line above `def`.")
      endif()
      set(test ${prefix}.${CMAKE_MATCH_1})
      add_test(NAME ${test} COMMAND ${command} ${CMAKE_MATCH_1})
      set_tests_properties(${test} PROPERTIES LABELS "${arg_LABELS}" TIMEOUT ${arg_TIMEOUT} ${arg_PROPERTIES})
      if(definition MATCHES "@slow_")
        set_property(TEST ${test} APPEND PROPERTY LABELS slow)
      endif()
    endforeach()
  endforeach()
endfunction()
