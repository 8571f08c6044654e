# Defines sim_core: the core with the points of core/base/points.h, its slow assertions and the patches of sim/mutants/.
#
# With CHASQUI_POINTS, the core's own libraries are compiled that way. Otherwise each library gets a copy, NAME_points, which
# the simulator links instead. Both forms have the same compiler commands, so ccache gives the release build its copies
# from the check build.
include(mutants)
# The linker keeps the first copy of a template, so the unoptimized libraries come last.
set(core_libraries core_node core_shard core_client core_gateway core_replica core_fanout core_wire core_base core_meta core_media
  core_backup core_identity core_api core_restore)

function(chasqui_copy_library library copy)
  get_target_property(sources ${library} SOURCES)
  add_library(${copy} STATIC EXCLUDE_FROM_ALL ${sources})
  foreach(property LINK_LIBRARIES COMPILE_OPTIONS)
    get_property(value TARGET ${library} PROPERTY ${property})
    set_property(TARGET ${copy} PROPERTY ${property} ${value})
  endforeach()
  target_link_libraries(${copy} INTERFACE ${core_libraries})  # This puts the copy before all of them.
  get_target_property(is_grouped ${library} CHASQUI_GROUPED)
  if(is_grouped)
    chasqui_unity(${copy})
  endif()
endfunction()

set(points_libraries)
foreach(library ${core_libraries})
  if(library IN_LIST CHASQUI_WITHOUT)
    continue()
  elseif(CHASQUI_POINTS)
    set_property(TARGET ${library} PROPERTY CHASQUI_UNITY_NAME ${library}_points)
  else()
    chasqui_copy_library(${library} ${library}_points)
    string(APPEND library _points)
  endif()
  chasqui_use_mutants(${library})
  target_compile_definitions(${library} PRIVATE CHASQUI_SIMULATED=1 CHASQUI_SLOW_ASSERTS=1)
  list(APPEND points_libraries ${library})
endforeach()

add_library(sim_core INTERFACE)
if(NOT CHASQUI_POINTS)
  # The first definition counts. The second comes along if the linker finds some template there that it looks for.
  target_link_options(sim_core INTERFACE LINKER:--allow-multiple-definition)
  target_link_libraries(sim_core INTERFACE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${points_libraries}>")
elseif(TARGET core_replica_test)  # Its tests switch single rules off (core/replica/rules.h).
  target_compile_definitions(core_replica_test PRIVATE CHASQUI_SLOW_ASSERTS=1)
endif()
target_link_libraries(sim_core INTERFACE ${core_libraries})
