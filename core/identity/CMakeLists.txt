chasqui_library(core_identity DEPS core_base identity_proto absl::status absl::strings)
chasqui_warm(core_identity)  # The simulator checks an identity on each new link.
