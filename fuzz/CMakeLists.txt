# One target per file NAME_fuzz.cc, each where what it feeds is built. corpora/NAME/ is committed (made by
# make_corpora, grown by what ./dev fuzz finds); dictionaries/NAME.dict is optional.
chasqui_fuzz(client_frame SOURCES client_frame_fuzz.cc DEPS core_wire)
chasqui_fuzz(peer_frame SOURCES peer_frame_fuzz.cc DEPS core_wire)
chasqui_fuzz(keys SOURCES keys_fuzz.cc DEPS core_base)
chasqui_fuzz(identity SOURCES identity_fuzz.cc DEPS core_identity)
chasqui_fuzz(library_version SOURCES library_version_fuzz.cc ${CMAKE_SOURCE_DIR}/storage/library_version.cc
  DEPS core_base absl::strings)
if(TARGET core_shard AND TARGET core_testing)
  chasqui_fuzz(entry SOURCES entry_fuzz.cc DEPS core_shard core_testing RUNS 1500)
endif()
if(TARGET core_shard AND TARGET core_gateway)
  chasqui_fuzz(search SOURCES search_fuzz.cc DEPS core_shard core_gateway)
endif()
if(TARGET core_replica)
  chasqui_fuzz(raft_message SOURCES raft_message_fuzz.cc DEPS core_replica)
endif()
if(TARGET core_node AND TARGET core_testing)
  chasqui_fuzz(node SOURCES node_fuzz.cc DEPS core_node core_testing RUNS 120)
endif()
# Of net and runtime their few sources that read what comes from outside, instead of the whole: the fuzz build has no
# sockets. Boost's headers are the system's.
chasqui_fuzz(peer_hello SOURCES peer_hello_fuzz.cc ${CMAKE_SOURCE_DIR}/net/peer/peer_hello.cc DEPS core_wire)
find_package(tomlplusplus REQUIRED)
set(readers runtime/config/config.cc runtime/config/config_check.cc runtime/config/config_text.cc runtime/config/cluster_config.cc
  runtime/config/limits_text.cc runtime/config/object_config.cc runtime/config/s3_address.cc net/address.cc net/peer/peer_address.cc
  net/peer/peer_name.cc runtime/config/config_keys.cc runtime/config/push_app_keys.cc net/http/trusted_proxies.cc)
list(TRANSFORM readers PREPEND ${CMAKE_SOURCE_DIR}/)
chasqui_fuzz(config SOURCES config_fuzz.cc ${readers}
  DEPS proto core_base absl::status absl::statusor absl::strings Threads::Threads tomlplusplus::tomlplusplus)
set(scenario_readers runtime/config/config_text.cc runtime/config/limits_text.cc sim/cli/scenario_file.cc sim/plan/item_text.cc
  sim/plan/line_problem.cc sim/plan/plan.cc sim/plan/plan_text.cc sim/scenario/compile.cc sim/scenario/scenario.cc
  sim/scenario/step_parser.cc sim/scenario/verbs.cc)
list(TRANSFORM scenario_readers PREPEND ${CMAKE_SOURCE_DIR}/)
chasqui_fuzz(scenario SOURCES scenario_fuzz.cc ${scenario_readers}
  DEPS proto core_base absl::status absl::statusor absl::strings absl::str_format tomlplusplus::tomlplusplus)
set(proxy_parsers net/address.cc net/http/proxy_protocol.cc net/http/trusted_proxies.cc)
list(TRANSFORM proxy_parsers PREPEND ${CMAKE_SOURCE_DIR}/)
chasqui_fuzz(proxy SOURCES proxy_fuzz.cc ${proxy_parsers} DEPS core_base absl::status absl::statusor absl::strings Threads::Threads)
find_package(pugixml REQUIRED)
set(s3_parsers runtime/media/s3/s3_keys.cc runtime/media/s3/s3_xml.cc)
list(TRANSFORM s3_parsers PREPEND ${CMAKE_SOURCE_DIR}/)
chasqui_fuzz(s3 SOURCES s3_fuzz.cc ${s3_parsers} DEPS core_base absl::status absl::statusor absl::strings pugixml::pugixml)

find_package(PkgConfig REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
set(backup_readers bundle.cc catalog.cc envelope.cc object_operations.cc reader.cc repository.cc verifier.cc)
list(TRANSFORM backup_readers PREPEND ${CMAKE_SOURCE_DIR}/runtime/backup/)
if(TARGET core_shard)
  chasqui_fuzz(backup SOURCES backup_fuzz.cc ${backup_readers} DEPS core_shard core_backup PkgConfig::ZSTD PkgConfig::SODIUM RUNS 800)
endif()

find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json)
find_package(OpenSSL REQUIRED)
chasqui_fuzz(turn SOURCES turn_fuzz.cc ${CMAKE_SOURCE_DIR}/net/turn_url.cc ${CMAKE_SOURCE_DIR}/cli/admin/stun.cc
  DEPS core_base absl::status absl::statusor absl::strings OpenSSL::Crypto)
find_library(CJOSE_LIBRARY cjose REQUIRED)
find_package(ZLIB REQUIRED)
set(hook_parsers formats/gzip.cc formats/json_syntax.cc services/bots/emoji_codes.cc services/bots/hook_body.cc
  services/bots/slack_markup.cc services/bots/slack_message.cc)
list(TRANSFORM hook_parsers PREPEND ${CMAKE_SOURCE_DIR}/runtime/)
set(outbound_parsers formats/encoding.cc services/identity/id_token.cc services/push/push_encryption.cc)
list(TRANSFORM outbound_parsers PREPEND ${CMAKE_SOURCE_DIR}/runtime/)
chasqui_fuzz(outbound SOURCES outbound_fuzz.cc ${outbound_parsers} ${hook_parsers}
  DEPS core_base absl::status absl::statusor absl::strings absl::time Boost::json OpenSSL::Crypto ${CJOSE_LIBRARY} ZLIB::ZLIB)
find_package(ICU REQUIRED COMPONENTS uc)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
set(page_parsers outbound/address_guard.cc outbound/url.cc services/previews/html_references.cc services/previews/html_tags.cc
  services/previews/page_metadata.cc services/previews/page_text.cc)
list(TRANSFORM page_parsers PREPEND ${CMAKE_SOURCE_DIR}/runtime/)
chasqui_fuzz(page SOURCES page_fuzz.cc ${page_parsers}
  DEPS core_base core_gateway absl::status absl::statusor absl::strings ICU::uc PkgConfig::CURL)
set(api_parsers formats/encoding.cc formats/json_codec.cc json_api/request_parser.cc services/identity/scim.cc
  services/identity/scim_group_parser.cc services/identity/scim_syntax.cc services/identity/scim_user_parser.cc)
list(TRANSFORM api_parsers PREPEND ${CMAKE_SOURCE_DIR}/runtime/)
if(TARGET core_node AND TARGET core_testing)
  chasqui_fuzz(api SOURCES api_fuzz.cc ${api_parsers} ${hook_parsers} DEPS core_node core_testing Boost::json ZLIB::ZLIB RUNS 40)
  chasqui_fuzz(scim SOURCES scim_fuzz.cc ${api_parsers} ${hook_parsers} DEPS core_api Boost::json ZLIB::ZLIB)
endif()

set(camera_data cli/media/camera_data.cc cli/media/camera_data_boxes.cc
  cli/media/camera_data_matroska.cc cli/media/camera_data_pictures.cc net/http/file_type.cc)
list(TRANSFORM camera_data PREPEND ${CMAKE_SOURCE_DIR}/)
chasqui_fuzz(camera_data SOURCES camera_data_fuzz.cc ${camera_data} DEPS core_base absl::status absl::statusor)

find_library(UTF8PROC_LIBRARY utf8proc REQUIRED)
set(people_readers admin/derived_username.cc admin/people_columns.cc admin/people_file.cc
    args/typed_words.cc format/csv_reader.cc format/printable.cc format/text_lines.cc)
list(TRANSFORM people_readers PREPEND ${CMAKE_SOURCE_DIR}/cli/)
if(TARGET core_client)
  chasqui_fuzz(people SOURCES people_fuzz.cc ${people_readers} DEPS core_client absl::flat_hash_map absl::time ${UTF8PROC_LIBRARY})
endif()

chasqui_fuzzers()
if(NOT CHASQUI_FUZZ)
  chasqui_program(make_corpora SOURCES make_corpora.cc ${camera_data} DEPS core_wire absl::status absl::statusor)
  set_target_properties(make_corpora PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
