#include "runtime/backup/binding.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/backup/history_guard.h"
#include "runtime/base/call_with_timeout.h"
#include "runtime/base/logging.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/config/cluster_plan.h"
#include "storage/durable_file.h"
#include "storage/format.h"

namespace chasqui::backup {
namespace {

constexpr const char* binding_file = "BACKUP";
constexpr const char* empty_start_file = "STARTED_EMPTY";
constexpr std::uint64_t first_format_with_backups = 9;

absl::StatusOr<std::optional<format::Binding>> read_binding(const std::string& data_dir) {
  const absl::StatusOr<std::string> sealed = storage::read_file(data_dir + "/" + binding_file, 1 << 16);
  if (absl::IsNotFound(sealed.status())) return std::nullopt;
  CHASQUI_TRY(sealed.status());
  const absl::StatusOr<std::string> content = unseal(binding_file, *sealed, Key());
  format::Binding binding;
  // Without a record the destination must hold the history, so treating damage as absence is the careful choice.
  if (!content.ok() || !binding.ParseFromString(*content)) return std::nullopt;
  return binding;
}

absl::StatusOr<storage::Format> first_store_format(const Config& config) {
  return storage::read_format(config.data_dir + "/store");
}

// A node without an ID may be a new disk of the cluster that owns the history, so it only gets a warning.
absl::Status check_configured_owner(const Config& config, const Repository& root, const std::string& expected) {
  const absl::StatusOr<storage::Format> format = first_store_format(config);
  const absl::StatusOr<identity::Record> record = read_identity(config.data_dir);
  if (!record.ok() && (!absl::IsNotFound(format.status()) || config.cluster_id.empty())) return absl::OkStatus();
  const identity::Identity own = record.value_or(identity::Record()).identity();
  const std::string name = history_name(HistoryEpoch(std::max(own.epoch(), 1U)),
                                        format.ok() ? format->cluster : cluster_id_bytes(config.cluster_id));
  CHASQUI_ASSIGN(histories, root.histories());
  if (!std::ranges::binary_search(histories, name)) return absl::OkStatus();
  CHASQUI_ASSIGN(history, read_owner(root.unchecked_history(name)));
  history.was_owned = expected == name;
  absl::Status status = check_history_owner(own, history);
  if (status.ok() || !own.id().empty()) return status;
  logging::log(logging::Level::Warn,
               "backup.destination has the backups of a cluster with this cluster.id: unless this node replaces a disk "
               "of that cluster, it cannot use the destination");
  return absl::OkStatus();
}

}  // namespace

std::string place_warning(const Location& location, const std::string& data_dir) {
  namespace fs = std::filesystem;
  if (location.url.empty() || location.is_s3()) return "";
  const auto resolve = [](const std::string& path) {
    std::error_code ignored;
    return (fs::weakly_canonical(fs::absolute(path, ignored), ignored) / "").string();
  };
  const std::string outer = resolve(data_dir);
  // A destination that hangs must not delay the start.
  const auto inner = call_with_timeout(std::chrono::seconds(1), [resolve, url = location.url] { return resolve(url); });
  if (outer.empty() || !inner || !inner->starts_with(outer)) return "";
  return absl::StrCat("The backup destination ", location.url,
                      " is inside the data directory, so losing or emptying that directory also destroys the backup. "
                      "Use another machine's storage.");
}

absl::Status record_empty_start(const std::string& data_dir) {
  return storage::write_file(data_dir, empty_start_file, "Delete this file if this server is meant to be new.\n");
}

std::string empty_start_warning(const std::string& data_dir) {
  const std::string path = absl::StrCat(data_dir, "/", empty_start_file);
  if (std::error_code ignored; !std::filesystem::exists(path, ignored)) return "";
  return absl::StrCat(
      "This node has started empty as a new standalone server, although backup.destination had other backups. If it "
      "has lost its data, it must not run (docs/operating/recovery.md). If it is meant to be new, delete ",
      path, ".");
}

absl::StatusOr<identity::Storage> read_owner(const Repository& history) {
  CHASQUI_ASSIGN(catalog, history.list(catalog_folder));
  const absl::StatusOr<std::string> claim = history.get(claim_path);
  if (!absl::IsDataLoss(claim.status())) CHASQUI_TRY(claim.status());
  return identity::Storage{claim.ok() ? identity::parse_claim(*claim) : std::nullopt, catalog.empty()};
}

Location location_of(const Config& config) {
  return {config.backup_destination, config.backup_key_file,  config.backup_s3_keys,
          config.backup_s3_ca,       config.backup_s3_region, config.backup_s3_proxy};
}

std::string canonical_destination(const Location& location) {
  std::error_code ignored;
  std::string url = location.is_s3() || location.url.empty()
                        ? std::string(absl::StripAsciiWhitespace(location.url))
                        : std::filesystem::absolute(location.url, ignored).lexically_normal().string();
  while (url.size() > 1 && url.ends_with('/')) url.pop_back();
  return url;
}

absl::Status write_binding(const std::string& data_dir, const format::Binding& binding) {
  return storage::write_file(data_dir, binding_file, seal(binding_file, binding.SerializeAsString(), Key()));
}

absl::StatusOr<std::string> last_destination(const std::string& data_dir) {
  CHASQUI_ASSIGN(stored, read_binding(data_dir));
  return stored ? stored->destination() : "";
}

absl::StatusOr<format::Binding> current_binding(const Config& config) {
  CHASQUI_ASSIGN(stored, read_binding(config.data_dir));
  const absl::StatusOr<storage::Format> format = first_store_format(config);
  return bind_destination(stored, canonical_destination(location_of(config)),
                          format.ok() && format->version >= first_format_with_backups);
}

absl::StatusOr<format::Binding> update_binding(const Config& config) {
  CHASQUI_ASSIGN(stored, read_binding(config.data_dir));
  CHASQUI_ASSIGN(binding, current_binding(config));
  if (!stored || stored->SerializeAsString() != binding.SerializeAsString())
    CHASQUI_TRY(write_binding(config.data_dir, binding));
  return binding;
}

absl::Status check_destination(const Config& config) {
  CHASQUI_ASSIGN(root, Repository::open(location_of(config)));
  CHASQUI_ASSIGN(histories, root.histories());
  const absl::StatusOr<storage::Format> format = first_store_format(config);
  const std::string cluster = format.ok() ? absl::BytesToHexString(format->cluster) : "";
  std::vector<std::string> own;
  std::ranges::copy_if(histories, std::back_inserter(own),
                       [&](const std::string& name) { return name.ends_with(cluster); });
  const absl::StatusOr<format::Binding> binding =
      current_binding(config);  // the caller may not read the data directory
  const std::string expected = binding.ok() ? binding->history() : "";
  CHASQUI_ASSIGN(epochs, root.list("epochs/"));
  if (!expected.empty() && own.empty() && (expected != any_history || epochs.empty())) {
    return absl::FailedPreconditionError(
        absl::StrCat(config.backup_destination,
                     " does not contain this server's backups. If it is a mount point, mount it. To start "
                     "a new archive in it, start the server and run `chasqui backup create --new-archive`"));
  }
  absl::Status key;
  for (const std::string& name : own) {
    key = root.open_history(name).status();
    if (key.ok()) break;
  }
  CHASQUI_TRY(key);
  CHASQUI_TRY(check_configured_owner(config, root, expected));
  if (const std::string warning = place_warning(location_of(config), config.data_dir); !warning.empty())
    logging::log(logging::Level::Warn, warning);
  const std::string probe = "checks/" + absl::BytesToHexString(storage::random_store_id());
  CHASQUI_TRY(root.put(probe, ""));
  CHASQUI_TRY(root.get(probe).status());
  return root.remove(probe);
}

}  // namespace chasqui::backup
