#include "cli/admin/cluster_join.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/terminal/prompts.h"
#include "core/base/text.h"
#include "core/wire/cells.h"
#include "net/peer/cluster_certificates.h"
#include "net/peer/joining.h"
#include "proto/state.pb.h"

namespace chasqui::cli {
namespace {

constexpr int join_tries_max = 60;  // a second apart, while the cluster says that it cannot just now
constexpr int silent_tries_max = 3;

absl::Status make_empty(const std::string& directory) {
  std::error_code error;
  if (std::filesystem::create_directories(directory, error)) ::chmod(directory.c_str(), 0700);
  if (error) return absl::FailedPreconditionError(absl::StrCat("cannot create ", directory, ": ", error.message()));
  if (const auto member = read_member(directory); member.ok()) {
    return absl::AlreadyExistsError(
        absl::StrCat(directory, " already belongs to node ", member->process(),
                     ": start chasquid on that directory, or join with a different --data-dir"));
  }
  if (!std::filesystem::exists(directory + "/store", error)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("a server has already stored data in ", directory,
                   ", which cannot be merged into the cluster: pass a different --data-dir, ",
                   "or stop that server and empty the directory if you do not need its data"));
}

// What root has written there is for the server's user.
absl::Status give_to_owner(const std::string& directory) {
  struct stat info{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &info) != 0) return absl::OkStatus();
  for (const char* name : {"peer.key", "peer.pem", "MEMBER", shared_settings_file}) {
    if (::lchown((directory + "/" + name).c_str(), info.st_uid, info.st_gid) == 0 || errno == ENOENT) continue;
    return absl::FailedPreconditionError(absl::StrCat("cannot change the owner of ", directory, "/", name,
                                                      " to the directory's owner: ", std::strerror(errno)));
  }
  return absl::OkStatus();
}

// Its key stays in the directory, so whoever was admitted and has not heard so is again who it was.
absl::StatusOr<Admission> ask_until_answered(const Options& options, const PeerEndpoint& node, const JoinWord& word,
                                             bool needs_existing_region) {
  const auto own = own_peer_tls(options.data_directory, {});
  if (!own.ok()) return own.status();
  peer::Join join;
  join.set_address(options.address);
  join.set_zone(options.zone);
  join.set_region(options.region);
  join.set_nodes(options.threads);
  join.set_wants_settings(true);
  join.set_needs_existing_region(needs_existing_region);
  (void)std::signal(SIGPIPE, SIG_IGN);
  int silent = 0;
  for (int tries = 1;; ++tries) {
    absl::StatusOr<Admission> admission = ask_to_join(node, word, join, **own);
    const bool is_silent = absl::IsUnavailable(admission.status());
    if (!is_silent && !absl::IsAborted(admission.status())) return admission;
    if (tries == join_tries_max || (is_silent && ++silent == silent_tries_max)) {
      return absl::UnavailableError(absl::StrCat("cannot join the cluster through ", options.operands[0], ": ",
                                                 admission.status().message(),
                                                 "; it is safe to run the same command again"));
    }
    ::sleep(1);
  }
}

// A misspelt --region would create a region, so a person is asked first.
absl::StatusOr<Admission> obtain_admission(const Options& options, const PeerEndpoint& node, const JoinWord& word) {
  const bool can_ask = !options.admin.is_confirmed && !options.json && is_interactive() && ::isatty(STDOUT_FILENO) == 1;
  absl::StatusOr<Admission> admission = ask_until_answered(options, node, word, can_ask);
  if (!admission.ok() || admission->advice.existing_regions().empty()) return admission;
  if (!ask_yes_or_no(absl::StrCat("This cluster has no region \"", options.region,
                                  "\", only: ", absl::StrJoin(admission->advice.existing_regions(), ", "),
                                  ". A node's region cannot change. Create the region?"))) {
    return absl::FailedPreconditionError("this node has not joined: use the same token with the correct --region");
  }
  return ask_until_answered(options, node, word, false);
}

// Returns the instructions for configuring the new node if the inviting node is too old to send its settings as a file.
// They are empty if the defaults will do.
std::string needed_settings(const std::optional<peer::NodeReport>& report) {
  if (!report) {
    return "warning: the inviting node runs an older version that does not report its settings. Before you start this "
           "node, copy the settings that must agree, including [backup]: see docs/operating/cluster.md\n";
  }
  std::string lines;
  std::string last_section;
  for (const peer::NodeReport::Setting& setting : report->settings()) {
    if (setting.is_default()) continue;
    const std::string key = printable(setting.key());
    const std::size_t dot = key.find('.');
    if (const std::string section = key.substr(0, dot); section != last_section) {
      absl::StrAppend(&lines, "  [", section, "]\n");
      last_section = section;
    }
    absl::StrAppend(&lines, "  ", key.substr(dot + 1), " = ",
                    setting.is_literal() ? printable(setting.value()) : "(as on the inviting node)", "\n");
  }
  if (lines.empty()) return "";
  return absl::StrCat("Before you start this node, give it these settings, which must agree on all nodes:\n", lines,
                      "Also copy any credentials and key files that these sections name on the inviting node.\n");
}

void report_inherited_settings(const std::string& directory, const Admission& admission, boost::json::object& joined) {
  if (admission.advice.shared_settings().empty()) {
    std::fputs(needed_settings(admission.report).c_str(), stderr);
    return;
  }
  const std::string path = std::filesystem::path(directory) / shared_settings_file;
  std::string message = absl::StrCat("The cluster's shared settings are in ", path, ", which chasquid reads.\n");
  boost::json::array missing;
  for (const std::string& key : admission.advice.uncopied_keys()) {
    if (missing.empty()) {
      message +=
          "Secrets, paths and local settings were not copied. Before you start this node, set these keys in its "
          "own configuration, and copy the files that they name on the inviting node:\n";
    }
    absl::StrAppend(&message, "  ", printable(key), "\n");
    missing.emplace_back(key);
  }
  std::fputs(message.c_str(), stderr);
  joined["settings_file"] = path;
  joined["missing_settings"] = std::move(missing);
}

}  // namespace

absl::StatusOr<boost::json::object> join_cluster(const Options& options) {
  if (options.operands.size() != 2 || options.address.empty()) {
    return usage_error(
        "expected `chasqui cluster join ADDRESS TOKEN --address HOST:PORT`: copy ADDRESS and TOKEN from `chasqui "
        "cluster invite`, and set --address to where other nodes can reach this node");
  }
  const absl::StatusOr<PeerEndpoint> node = parse_peer_endpoint(options.operands[0]);
  const absl::StatusOr<JoinWord> word = JoinWord::parse(options.operands[1]);
  for (const absl::Status& status : {node.status(), word.status(), parse_peer_endpoint(options.address).status()}) {
    if (!status.ok()) return usage_error(std_view(status.message()));
  }
  if (word->key.empty() && !node->is_on_loopback()) {
    return usage_error(
        "the join token is incomplete, or belongs to a loopback-only cluster: copy the full token printed by `chasqui "
        "cluster invite`");
  }
  if (absl::Status status = make_empty(options.data_directory); !status.ok()) return status;
  const absl::StatusOr<Admission> admission = obtain_admission(options, *node, *word);
  if (!admission.ok()) return admission.status();
  const peer::Welcome& welcome = admission->welcome;
  state::ClusterMap map;
  if (!map.ParseFromString(welcome.map()))
    return absl::DataLossError("the cluster sent an invalid cluster map: run the command again");
  const auto own = std::ranges::find(map.processes(), welcome.process(), &state::Process::number);
  if (!options.region.empty() && own != map.processes().end() && wire::region_name_of(*own) != options.region) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", welcome.process(), " was admitted to the region ", wire::region_name_of(*own), ", not to ",
        options.region, ": upgrade the inviting node if it runs an older version, run `chasqui cluster drain ",
        welcome.process(), "` and `remove`, and join again with an empty data directory"));
  }
  // MEMBER is written last, so that an interrupted join can be repeated.
  const std::string& settings = admission->advice.shared_settings();
  absl::Status status;
  if (!settings.empty()) status = write_private_file(options.data_directory, shared_settings_file, settings);
  if (status.ok()) status = write_member(options.data_directory, welcome);
  if (status.ok()) status = give_to_owner(options.data_directory);
  if (!status.ok()) return status;
  std::uint64_t nodes = 0;
  std::uint64_t processes = 0;
  for (const state::Process& process : map.processes()) {
    if (process.standing() != state::Process::SERVES) continue;
    ++processes;
    nodes += static_cast<std::uint64_t>(process.nodes_size());
  }
  const wire::Cells cells(map, {welcome.shards()});
  boost::json::object joined{{"done", true},   {"process", welcome.process()}, {"processes", processes},
                             {"nodes", nodes}, {"threads", welcome.nodes()},   {"shards", cells.shard_count()}};
  if (own != map.processes().end() && std::ranges::count(cells.all(), own->region(), &state::Cell::region) == 0)
    joined["needs_cell"] = true;
  report_inherited_settings(options.data_directory, *admission, joined);
  return joined;
}

}  // namespace chasqui::cli
