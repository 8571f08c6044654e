# Real processes with forwarded addresses, relayed uploads and changing addresses. proxy/ runs real proxies.
chasqui_wanted(wanted deployment release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)
chasqui_scenarios(deployment LABELS release deployment TIMEOUT 400)
set_property(TEST deployment.relay_firewall_spares_other_programs PROPERTY SKIP_RETURN_CODE 77)
