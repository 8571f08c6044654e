# The commands `chasquid backup`, `chasquid recover` and `chasquid set-threads`.
chasqui_library(runtime_restore DEPS runtime)
chasqui_cold(runtime_restore)
