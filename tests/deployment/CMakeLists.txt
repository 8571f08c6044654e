# Real processes with forwarded addresses, relayed uploads and changing addresses. proxy/ runs real proxies.
chasqui_wanted(wanted deployment release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)
chasqui_scenarios(deployment LABELS release deployment TIMEOUT 400)
