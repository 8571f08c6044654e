chasqui_library(core_media PRECOMPILED DEPS core_base proto TEST_DEPS core_testing)
