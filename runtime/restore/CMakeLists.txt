# The commands `chasquid backup` and `chasquid recover`.
chasqui_library(runtime_restore DEPS runtime)
chasqui_cold(runtime_restore)
