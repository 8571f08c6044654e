# Requests that the server sends to other services, and those services' formats: OpenID Connect, webhooks, Web Push
# and the metadata of web pages.
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(ZLIB REQUIRED)
find_package(ICU REQUIRED COMPONENTS uc)
find_library(CJOSE_LIBRARY cjose REQUIRED)  # Its pkg-config file needs libjansson-dev, which nothing here uses.
chasqui_library(runtime_outbound TEST_LABELS threads TEST_DEPS OpenSSL::SSL
  DEPS core_base net proto absl::status absl::statusor absl::strings Boost::json PkgConfig::CURL PkgConfig::SODIUM OpenSSL::Crypto
  Threads::Threads ${CJOSE_LIBRARY} ICU::uc ZLIB::ZLIB)
chasqui_cold(runtime_outbound)
