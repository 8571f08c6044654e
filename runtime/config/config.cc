#include "runtime/config/config.h"

#include <toml++/toml.h>

#include <algorithm>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "core/base/nearest_word.h"
#include "core/base/text.h"
#include "runtime/config/config_keys.h"
#include "runtime/config/config_text.h"
#include "runtime/config/limits_text.h"

namespace chasqui {

namespace {

std::string nearest_key(std::string_view unknown) {
  std::vector<std::string> keys;
  for (const KeyRow& row : config_key_rows()) keys.emplace_back(row.path);
  keys.emplace_back(limits_profile_row().path);
  for (const LimitRow& row : limit_rows()) keys.push_back(absl::StrCat("limits.", text(row.name)));
  return nearest_word(unknown, keys);
}

// Goes through the document once, so that nothing in it stays unread.
class Reader {
 public:
  Reader(std::string_view file, std::optional<std::string> profile) : file_(file), profile_(std::move(profile)) {}

  absl::StatusOr<Config> read(const toml::table& document, Config defaults) {
    config_ = std::move(defaults);
    // The profile first: single limits stand above it, wherever they are written.
    if (absl::Status status = read_profile(document); !status.ok()) {
      return status;
    }
    for (const auto& [key, node] : document) {
      if (absl::Status status = read_key(key.str(), node); !status.ok()) {
        return status;
      }
    }
    return config_;
  }

 private:
  absl::Status at(const toml::node& node, std::string_view path, std::string_view what) const {
    return absl::InvalidArgumentError(
        absl::StrCat(text(file_), ":", node.source().begin.line, ": ", text(path), " ", text(what)));
  }

  absl::Status read_profile(const toml::table& document) {
    const std::string default_profile = config_.limits_profile;
    const toml::node* node = document.get("limits");
    if (node != nullptr && node->is_table()) {
      node = node->as_table()->get("profile");
    }
    if (node != nullptr) {
      if (const absl::Status status = limits_profile_row().set(config_, *node); !status.ok()) {
        return at(*node, "limits", std_view(status.message()));
      }
    }
    if (profile_) {
      config_.limits_profile = *profile_;
    }
    if (config_.limits_profile == default_profile) return absl::OkStatus();  // The defaults may have individual limits.
    config_.limits = config_.limits_profile == "bench" ? Limits::bench() : Limits();
    return absl::OkStatus();
  }

  absl::Status read_key(std::string_view path, const toml::node& node) {
    if (path == "limits.profile" || (path == "limits" && node.is_string())) {
      return absl::OkStatus();  // read before
    }
    for (const KeyRow& row : config_key_rows()) {
      if (row.path == path) {
        const absl::Status status = row.set(config_, node);
        return status.ok() ? status : at(node, path, std_view(status.message()));
      }
    }
    for (const LimitRow& row : limit_rows()) {
      if (absl::StrCat("limits.", text(row.name)) == text(path)) {
        const auto value = read_config_number(node, 1, limit_value_max);
        if (!value.ok()) {
          return at(node, path, std_view(value.status().message()));
        }
        config_.limits.*row.member = *value;
        return absl::OkStatus();
      }
    }
    if (const toml::table* table = node.as_table(); table != nullptr && path.find('.') == std::string_view::npos) {
      for (const auto& [key, inner] : *table) {
        if (absl::Status status = read_key(absl::StrCat(text(path), ".", text(key.str())), inner); !status.ok()) {
          return status;
        }
      }
      return absl::OkStatus();
    }
    return at(node, path,
              absl::StrCat("is not a known key. The nearest is ", nearest_key(path),
                           "; run chasquid --print-default-config to list all keys"));
  }

  std::string file_;
  std::optional<std::string> profile_;
  Config config_;
};

const char* sharing_note(Sharing sharing) {
  if (sharing == Sharing::None) return "";
  return sharing == Sharing::Value ? " Use the same value on all nodes." : " Set it on all nodes or on none.";
}

void print_row(const KeyRow& row, std::string_view key, std::string& out) {
  absl::StrAppend(&out, "\n# ", text(row.doc), sharing_note(row.sharing), "\n", text(key), " = ", row.show(Config()),
                  "\n");
}

}  // namespace

absl::StatusOr<Config> parse_config(std::string_view toml, std::string_view name, std::optional<std::string> profile,
                                    Config defaults) {
  if (profile && *profile != "default" && *profile != "bench") {
    return absl::InvalidArgumentError(absl::StrCat("unknown limits profile \"", *profile, "\": use default or bench"));
  }
  const absl::StatusOr<std::string> clean = clean_config_text(toml, name);
  if (!clean.ok()) {
    return clean.status();
  }
  try {
    const toml::table document = toml::parse(*clean, name);
    return Reader(name, std::move(profile)).read(document, std::move(defaults));
  } catch (const toml::parse_error& error) {
    const std::string_view what = error.description();
    return absl::InvalidArgumentError(absl::StrCat(text(name), ":", error.source().begin.line, ": ", text(what)));
  }
}

std::string default_config_text() {
  std::string out =
      "# chasquid.toml: every key with its default value. An unknown key is an error.\n"
      "# Command-line options override this file.\n";
  std::string table;
  for (const KeyRow& row : config_key_rows()) {
    const std::size_t dot = row.path.find('.');
    if (dot != std::string_view::npos && row.path.substr(0, dot) != table) {
      table = std::string(row.path.substr(0, dot));
      absl::StrAppend(&out, "\n[", table, "]\n");
    }
    print_row(row, dot == std::string_view::npos ? row.path : row.path.substr(dot + 1), out);
  }
  absl::StrAppend(&out, "\n[limits]\n");
  print_row(limits_profile_row(), "profile", out);
  for (const LimitRow& row : limit_rows()) {
    absl::StrAppend(&out, "\n# ", text(row.reason), " Unit: ", text(row.unit), ".",
                    sharing_note(is_shared_limit(row) ? Sharing::Value : Sharing::None), "\n# ", text(row.name), " = ",
                    row.normal, "\n");
  }
  return out;
}

}  // namespace chasqui
