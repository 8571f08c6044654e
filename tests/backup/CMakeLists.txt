# Backups, restores and forced recovery: simulated with real clients, and with real processes.
if(TARGET core_testing AND TARGET core_node AND TARGET core_client)
  chasqui_test(restore_simulation_test SOURCES simulation_test.cc DEPS core_testing core_node core_client core_restore LABELS backup release)
endif()
chasqui_wanted(wanted backup release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui faulty_disk killed_at_rename shifted_clock)
chasqui_scenarios(backup LABELS release backup TIMEOUT 400 PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(backup.growth PROPERTIES TIMEOUT 900 COST 240)  # It mostly waits, so it starts first.
set_property(TEST backup.growth PROPERTY SKIP_RETURN_CODE)  # It needs no MinIO, so it is never skipped.
