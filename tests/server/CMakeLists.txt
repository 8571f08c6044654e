# Real processes that choose or change their numbers of threads and shards, and that report metrics and faults.
chasqui_wanted(wanted sizing release)
if(NOT wanted)
  return()
endif()
chasqui_scenarios(sizing SCRIPTS sizing.py LABELS release sizing TIMEOUT 300)
chasqui_scenarios(signals SCRIPTS signals.py LABELS release TIMEOUT 300)
chasqui_needs(chasquid chasqui faulty_disk killed_at_rename)
