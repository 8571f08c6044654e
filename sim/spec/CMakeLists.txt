chasqui_library(sim_spec SUBDIRS backup rules DEPS sim TEST_DEPS sim_core TEST_LABELS sim release)
target_link_libraries(sim PUBLIC sim_spec)
chasqui_warm(sim_spec)
