# What the benchmarks share: devices by the hundred, and figures of the machine.
chasqui_library(bench_harness DEPS test_harness client_transport core_client core_base PkgConfig::SODIUM)
