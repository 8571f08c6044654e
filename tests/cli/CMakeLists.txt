# What the command line keeps, erases and reveals, against a real server.
chasqui_wanted(wanted cli release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui)

# The tests are named cli.SCRIPT.SCENARIO, except that those of scenarios.py are named cli.SCENARIO.
file(GLOB scripts CONFIGURE_DEPENDS *.py)
foreach(script ${scripts})
  cmake_path(GET script STEM stem)
  string(REPLACE .scenarios "" prefix cli.${stem})
  chasqui_scenarios(${prefix} SCRIPTS ${script} LABELS release cli TIMEOUT 300)
endforeach()
