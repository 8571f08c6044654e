#include "runtime/config/config.h"

#include <gtest/gtest.h>

#include <boost/locale/encoding_utf.hpp>
#include <fstream>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "runtime/config/config_reference.h"
#include "runtime/config/limits_text.h"
#include "runtime/telemetry/metrics.h"

namespace chasqui {
namespace {

std::string message_of(std::string_view toml) {
  const auto config = parse_config(toml, "chasquid.toml");
  return config.ok() ? "" : std::string(config.status().message());
}

bool says(const std::string& message, std::string_view what) {
  return message.find(what) != std::string::npos;
}

TEST(Config, nothing_is_needed) {
  const auto config = parse_config("", "chasquid.toml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->listen, "127.0.0.1:8080");
  EXPECT_TRUE(check_config(*config).ok());
}

TEST(Config, the_printed_default_says_what_is_so_without_it) {
  const auto printed = parse_config(default_config_text(), "printed");
  ASSERT_TRUE(printed.ok()) << printed.status();
  EXPECT_TRUE(check_config(*printed).ok());
  const Config none;
  EXPECT_EQ(printed->listen, none.listen);
  EXPECT_EQ(printed->data_dir, none.data_dir);
  EXPECT_EQ(printed->shards, none.shards);
  EXPECT_EQ(printed->ballast_bytes_max, none.ballast_bytes_max);
  EXPECT_EQ(printed->log_format, none.log_format);
  for (const LimitRow& row : limit_rows()) {
    EXPECT_EQ(printed->limits.*row.member, row.normal) << row.name;
    EXPECT_TRUE(says(default_config_text(), row.name)) << row.name;
  }
}

TEST(Config, an_unknown_key_is_named_with_its_line_and_its_neighbour) {
  const std::string message = message_of("insecure = true\nlissten = \"127.0.0.1:1\"\n");
  EXPECT_TRUE(says(message, "chasquid.toml:2:")) << message;
  EXPECT_TRUE(says(message, "lissten")) << message;
  EXPECT_TRUE(says(message, "nearest is listen")) << message;
  EXPECT_TRUE(says(message_of("[limits]\nmesage_bytes_max = 1\n"), "nearest is limits.message_bytes_max"));
  EXPECT_TRUE(says(message_of("[tls]\ncertifcate = \"a\"\n"), "nearest is tls.certificate"));
  EXPECT_TRUE(says(message_of("[tsl]\nkey = \"a\"\n"), "tsl.key is not a known key"));
}

TEST(Config, a_value_of_the_wrong_kind_is_told_what_it_must_be) {
  EXPECT_TRUE(says(message_of("listen = 8080"), "must be a string"));
  EXPECT_TRUE(says(message_of("insecure = 1"), "must be true or false"));
  EXPECT_TRUE(says(message_of("[node]\nshards = 65537"), "from 0 to 65536"));
  EXPECT_TRUE(says(message_of("[node]\nshards = 1.5"), "whole number"));
  EXPECT_TRUE(says(message_of("[http]\norigins = [1]"), "list of strings"));
  EXPECT_TRUE(says(message_of("[log]\nlevel = \"loud\""), "must be one of debug, info, warn, error"));
  EXPECT_TRUE(says(message_of("[limits]\nmessage_bytes_max = -1"), "whole number"));
  EXPECT_TRUE(says(message_of("tls = 1"), "tls is not a known key"));
}

TEST(Config, what_is_no_toml_is_refused_with_its_line) {
  const std::string message = message_of("listen = \"a\"\n= 3\n");
  EXPECT_TRUE(says(message, "chasquid.toml:2:")) << message;
}

// A small configuration of every kind of value, as another editor saves it.
constexpr std::string_view plain = R"(# Dirección
listen = "127.0.0.1:1"
data_dir = 'café "7"'  # a comment
[http]
origins = ["https://a.example", "https://b.example"]
[limits]
message_bytes_max = 1_000
)";

void expect_as_plain(const std::string& saved, const char* how) {
  const auto config = parse_config(saved, "chasquid.toml");
  ASSERT_TRUE(config.ok()) << how << ": " << config.status();
  EXPECT_EQ(config->listen, "127.0.0.1:1") << how;
  EXPECT_EQ(config->data_dir, "café \"7\"") << how;
  EXPECT_EQ(config->http_origins, (std::vector<std::string>{"https://a.example", "https://b.example"})) << how;
  EXPECT_EQ(config->limits.message_bytes_max, 1'000U) << how;
}

std::string replaced(std::string_view text, std::string_view what, std::string_view by) {
  return absl::StrReplaceAll(absl::string_view(text.data(), text.size()),
                             {{absl::string_view(what.data(), what.size()), absl::string_view(by.data(), by.size())}});
}

std::string as_utf16(std::string_view text, bool is_big_endian, bool is_marked) {
  std::string bytes;
  for (const char16_t unit :
       boost::locale::conv::utf_to_utf<char16_t>((is_marked ? "\ufeff" : "") + std::string(text))) {
    const char high = static_cast<char>(unit >> 8);
    const char low = static_cast<char>(unit & 0xff);
    bytes += is_big_endian ? high : low;
    bytes += is_big_endian ? low : high;
  }
  return bytes;
}

TEST(Config, is_the_same_however_an_editor_has_saved_it) {
  expect_as_plain(std::string(plain), "as it is");
  expect_as_plain("\ufeff" + std::string(plain), "byte order mark");
  expect_as_plain("\ufeff" + replaced(plain, "\n", "\r\n"), "Windows");
  expect_as_plain(replaced(plain, "\n", "\r"), "carriage returns alone");
  for (const bool is_marked : {true, false}) {
    expect_as_plain(as_utf16(replaced(plain, "\n", "\r\n"), false, is_marked), "UTF-16");
    expect_as_plain(as_utf16(plain, true, is_marked), "UTF-16, the other way round");
  }
  expect_as_plain(replaced(plain, " = ", "\t=\t"), "tabs");
  expect_as_plain(replaced(plain, " = ", "\u00a0=\u00a0"), "spaces of a web page");
  expect_as_plain(replaced(plain, "Dirección", "Direcci\xf3n \u201chere\u201d"), "a comment in Latin-1");
  expect_as_plain(std::string(plain.substr(0, plain.size() - 1)), "no end of the last line");
}

TEST(Config, what_no_parser_can_know_is_named_with_its_line) {
  const auto expect = [](const std::string& saved, std::string_view line, std::string_view words) {
    const std::string message = message_of(saved);
    EXPECT_TRUE(says(message, line)) << message;
    EXPECT_TRUE(says(message, words)) << message;
  };
  expect(replaced(plain, "\"127.0.0.1:1\"", "\u201c127.0.0.1:1\u201d"), "chasquid.toml:2:", "typographic quote");
  expect(replaced(plain, "\"127.0.0.1:1\"", "\"127.0.0.1:1\u201d"), "chasquid.toml:2:", "typographic quote");
  expect(replaced(plain, "café", "caf\xe9"), "chasquid.toml:3:", "UTF-8");
  expect(std::string(plain) + std::string(500, '\0'), "chasquid.toml:8:", "is incomplete");
  expect(std::string("\x7f"
                     "ELF\2\1\1\0\0",
                     9),
         "chasquid.toml:1:", "not a text file");
}

TEST(Config, the_profile_of_limits_may_be_a_word_or_a_key_and_single_limits_stand_above_it) {
  EXPECT_EQ(parse_config("limits = \"bench\"", "f")->limits.password_bytes_min, Limits::bench().password_bytes_min);
  const auto config = parse_config("[limits]\nsend_device_burst = 7\nprofile = \"bench\"\n", "f");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->limits.send_device_burst, 7U);
  EXPECT_EQ(config->limits.hello_burst, Limits::bench().hello_burst);
  const auto overridden = parse_config("[limits]\nsend_device_burst = 7\nprofile = \"bench\"\n", "f", "default");
  EXPECT_EQ(overridden->limits.hello_burst, Limits().hello_burst);
  EXPECT_EQ(overridden->limits.send_device_burst, 7U);
  EXPECT_FALSE(parse_config("", "f", "fast").ok());
  EXPECT_TRUE(says(message_of("limits = \"fast\""), "default, bench"));
}

TEST(Config, values_that_do_not_go_together_are_refused) {
  const auto refused = [](std::string_view toml, std::string_view word) {
    const auto config = parse_config(toml, "f");
    EXPECT_TRUE(config.ok()) << config.status();
    const absl::Status status = check_config(*config);
    EXPECT_TRUE(says(std::string(status.message()), word)) << status;
  };
  refused("listen = \"nowhere\"", "ADDR:PORT");
  refused("[tls]\ncertificate = \"a.pem\"", "must be set together");
  refused("data_dir = \"\"", "data_dir");
  refused("[limits]\nwebsocket_message_bytes_max = 65536", "websocket_message_bytes_max");
  refused("[limits]\nheartbeat_ms = 400", "election_timeout_ms");
  refused("[limits]\nidle_timeout_ms = 30000", "idle_timeout_ms");
  refused("[limits]\npassword_bytes_min = 7", "at least 8");
}

TEST(ConfigText, a_key_with_very_many_parts_is_refused) {
  std::string key = "a";
  for (int i = 0; i < 200'000; ++i) key += ".a.'='";
  for (const std::string& line : {key + " = 1", "[" + key + "]", "x = {" + key + " = 1}"})
    EXPECT_TRUE(says(std::string(parse_config(line, "f").status().message()), "f:1: a key has more than 16 parts"));
}

TEST(Config, the_committed_table_of_metrics_is_the_printed_one) {
  std::ifstream file(CHASQUI_SOURCE_DIR "/docs/reference/metrics.md");
  std::ostringstream committed;
  committed << file.rdbuf();
  EXPECT_EQ(committed.str(), metrics_markdown()) << "run: chasquid --print-metrics > docs/reference/metrics.md";
}

TEST(Config, the_committed_table_of_limits_is_the_printed_one) {
  std::ifstream file(CHASQUI_SOURCE_DIR "/docs/reference/limits.md");
  std::ostringstream committed;
  committed << file.rdbuf();
  EXPECT_EQ(committed.str(), limits_markdown()) << "run: chasquid --print-limits > docs/reference/limits.md";
}

TEST(Config, the_committed_configuration_reference_is_the_printed_one) {
  std::ifstream file(CHASQUI_SOURCE_DIR "/docs/reference/configuration.md");
  std::ostringstream committed;
  committed << file.rdbuf();
  EXPECT_EQ(committed.str(), config_reference_markdown())
      << "run: chasquid --print-config-reference > docs/reference/configuration.md";
}

TEST(Config, every_limit_has_a_description) {
  for (const LimitRow& row : limit_rows()) {
    EXPECT_FALSE(row.reason.empty()) << row.name;
  }
}

}  // namespace
}  // namespace chasqui
