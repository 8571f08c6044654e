chasqui_library(core_restore DEPS core_shard core_meta core_replica)
chasqui_cold(core_restore)
