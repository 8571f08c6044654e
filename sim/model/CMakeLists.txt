# The model and the judge of stored rows, for tests that need nothing else of the simulator, which compiles them itself.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
add_library(sim_model STATIC EXCLUDE_FROM_ALL ${sources} ../history.cc ../invariants/i35_rows.cc ../invariants/told_event.cc)
target_link_libraries(sim_model PUBLIC chasqui_options core_base proto absl::strings absl::flat_hash_map
  PRIVATE chasqui_warnings)
chasqui_unity(sim_model)
