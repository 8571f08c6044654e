# Requests that the server sends to other services, and those services' formats: OpenID Connect and webhooks.
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_library(CJOSE_LIBRARY cjose REQUIRED)  # Its pkg-config file needs libjansson-dev, which nothing here uses.
chasqui_library(runtime_outbound TEST_LABELS threads TEST_DEPS core_base OpenSSL::SSL
  DEPS absl::status absl::statusor absl::strings Boost::json PkgConfig::CURL PkgConfig::SODIUM OpenSSL::Crypto
  Threads::Threads ${CJOSE_LIBRARY})
chasqui_cold(runtime_outbound)
