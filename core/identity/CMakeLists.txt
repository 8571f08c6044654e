chasqui_library(core_identity DEPS core_base identity_proto absl::status absl::strings)
chasqui_cold(core_identity)
