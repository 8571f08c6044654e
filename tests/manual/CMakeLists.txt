# The commands and settings of the manual's task pages, with real programs.
chasqui_wanted(wanted manual release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui chasqui-sim)
chasqui_scenarios(manual LABELS release manual TIMEOUT 900)
