# The commands `chasquid backup`, `chasquid recover` and `chasquid set-threads`.
chasqui_library(runtime_commands DEPS runtime)
chasqui_cold(runtime_commands)
