# runtime: the programs. `runtime` is what chasquid is made of; it alone sees core, storage and net together.
find_package(spdlog REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(pugixml REQUIRED)
find_package(ZLIB REQUIRED)
find_package(CLI11 CONFIG)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(ICU REQUIRED COMPONENTS uc i18n)
find_library(CJOSE_LIBRARY cjose REQUIRED)  # Its pkg-config file needs libjansson-dev, which nothing here uses.
find_library(UTF8PROC_LIBRARY utf8proc REQUIRED)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-pull)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
add_subdirectory(data)
add_subdirectory(json_api)
chasqui_library(runtime SUBDIRS base cluster reactor telemetry
  COLD_SUBDIRS admin api auth backup config formats json_api maintenance media media/s3 operations outbound process
  services/bots services/identity services/previews services/push
  TEST_LABELS threads TEST_DEPS OpenSSL::SSL
  DEPS core_node core_restore core_backup PkgConfig::ZSTD storage net build_version web_files spdlog::spdlog tomlplusplus::tomlplusplus
  ${UTF8PROC_LIBRARY} PkgConfig::SYSTEMD PkgConfig::PROMETHEUS PkgConfig::CURL pugixml::pugixml absl::time
  Boost::json PkgConfig::SODIUM OpenSSL::Crypto ${CJOSE_LIBRARY} ICU::uc ICU::i18n ZLIB::ZLIB)

add_subdirectory(commands)
chasqui_program(chasquid SOURCES chasquid/huge_pages.cc chasquid/main.cc DEPS runtime runtime_commands)
chasqui_cold(chasquid)  # its own file reads the arguments
chasqui_link_first(chasquid core_node core_shard core_replica core_gateway core_fanout core_wire core_base proto net storage runtime
  core_client core_media core_meta)
if(NOT CHASQUI_SANITIZE)  # sanitizers have an allocator of their own
  target_link_libraries(chasquid PRIVATE PkgConfig::JEMALLOC)  # docs/decisions/0015-jemalloc.md
  target_link_options(chasquid PRIVATE LINKER:-z,max-page-size=0x200000)  # aligns the code for huge pages
endif()
