# Real processes that choose or change their numbers of threads and shards.
chasqui_wanted(wanted sizing release)
if(NOT wanted)
  return()
endif()
chasqui_scenarios(sizing SCRIPTS sizing.py LABELS release sizing TIMEOUT 300)
chasqui_needs(chasquid chasqui killed_at_rename)
