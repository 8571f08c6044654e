// Fills, saves and loads the store of bench_realistic.
#include "bench/realistic/store.h"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

constexpr int store_format = 1;

// Creates the groups, and gives each direct chat a message and a reply. Without the reply, the chat would remain a
// message request, which has no receipts.
class Filler {
 public:
  Filler(const Population& population, Devices& devices) : population_(population), devices_(devices) {
    devices.set_listener([this](std::size_t device, const client::Happening& event) { on_happening(device, event); });
  }

  // Returns the IDs of the groups.
  absl::StatusOr<std::vector<ConversationId>> run() {
    CHASQUI_TRY(devices_.wait([this] { return send_more(); }, "messages of the fill were not delivered"));
    CHASQUI_TRY(devices_.wait([this] { return unconfirmed_devices(); }, "devices may have unconfirmed receipts"));
    return groups_;
  }

 private:
  // Returns the amount of work that remains.
  std::size_t send_more() {
    constexpr std::size_t undelivered_max = 4000;
    while (undelivered_ < undelivered_max && groups_.size() < population_.groups()) create_group();
    while (undelivered_ < undelivered_max && chats_ < population_.direct_chats) create_direct_chat();
    return undelivered_ + 2 * (population_.direct_chats - chats_) + population_.groups() - groups_.size();
  }

  void create_group() {
    const Population::Members members = population_.group_members(groups_.size());
    client::GroupChange change;
    change.mutable_create()->set_title("bench");
    for (std::size_t i = 1; i < members.size(); ++i) {
      change.mutable_create()->add_members(devices_.user(members[i]).value());
    }
    groups_.push_back(devices_[members[0]].draw_group());
    devices_[members[0]].change(groups_.back(), change);
    undelivered_ += members.size() - 1;
  }

  void create_direct_chat() {
    const Population::Members members = population_.direct_members(chats_++);
    const auto chat = ConversationId::direct(devices_.user(members[0]), devices_.user(members[1]));
    devices_[members[0]].send(chat, message_text(random_));
    undelivered_ += 2;
    if (chats_ % 50'000 == 0) std::fprintf(stderr, "  %zu of %zu conversations\n", chats_, population_.direct_chats);
  }

  // Counts from the first unconfirmed device. Checking every conversation in each call would starve the event loop.
  std::size_t unconfirmed_devices() {
    for (; confirmed_ < devices_.size(); ++confirmed_) {
      const client::Client& client = devices_[confirmed_].client();
      if (client.unsent() > 0 || !client.marks_are_confirmed()) break;
    }
    return devices_.size() - confirmed_;
  }

  void on_happening(std::size_t device, const client::Happening& happening) {
    const auto* received = std::get_if<client::Received>(&happening);
    if (received == nullptr || UserId(received->event.sender()) == devices_.user(device)) return;
    --undelivered_;
    devices_[device].mark_read(received->conversation, Seq(received->event.seq()));
    if (!received->conversation.is_group() && received->event.seq() == 1) {
      devices_[device].send(received->conversation, message_text(random_));
    }
  }

  const Population& population_;
  Devices& devices_;
  std::mt19937_64 random_;
  std::vector<ConversationId> groups_;
  std::size_t chats_ = 0;
  std::size_t undelivered_ = 0;
  std::size_t confirmed_ = 0;
};

absl::Status close_file(std::ofstream& file, const std::string& path) {
  file.close();
  return file ? absl::OkStatus() : absl::InternalError(absl::StrCat("cannot write ", path, ": check the disk space"));
}

// Writes one line per group, then one per device.
absl::Status save_devices(const std::string& path, const std::vector<ConversationId>& groups, Devices& devices) {
  std::ofstream file(path);
  for (const ConversationId& group : groups) file << group.hex() << '\n';
  for (std::size_t device = 0; device < devices.size(); ++device) {
    const client::Credentials& me = devices[device].me();
    file << me.user.value() << ' ' << me.device.value() << ' ' << absl::Base64Escape(me.secret);
    for (const std::string& record : devices[device].client().compacted()) file << ' ' << absl::Base64Escape(record);
    file << '\n';
  }
  return close_file(file, path);
}

bool load_device(std::istream& file, const Servers& servers, Devices& devices) {
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  std::string secret;
  std::string records;
  if (!std::getline(file >> user >> device >> secret, records) || file.eof()) return false;
  client::Credentials me{UserId(user), DeviceId(device), "", ""};
  if (!absl::Base64Unescape(secret, &me.secret)) return false;
  std::vector<std::string> journal;
  for (const auto record : absl::StrSplit(records, ' ', absl::SkipEmpty())) {
    if (!absl::Base64Unescape(record, &journal.emplace_back())) return false;
  }
  devices.add(servers, me, journal);
  return true;
}

}  // namespace

absl::Status add_population(Servers& servers, const Population& population, const std::string& prefix,
                            const std::string& folder) {
  CHASQUI_ASSIGN(users, servers.provision(population.users(), prefix));
  Devices devices;
  for (const client::Credentials& user : users) devices.add(servers, user);
  CHASQUI_TRY(devices.connect());
  Filler filler(population, devices);
  CHASQUI_ASSIGN(groups, filler.run());
  // A device records its index version when it connects. Doing so now saves each run from reading the whole index.
  devices.disconnect();
  CHASQUI_TRY(devices.connect());
  devices.disconnect();
  return save_devices(folder + "/devices", groups, devices);
}

absl::Status prepare_store(const std::string& store, const Population& population, const Servers::Options& options) {
  const std::string threads = options.threads > 1 ? absl::StrCat(" --threads ", options.threads) : "";
  const std::string wanted =
      absl::StrCat("--nodes ", options.nodes, threads, " --shards ", options.shards, " --devices ", population.online,
                   " --conversations ", population.direct_chats, " (format ", store_format, ")");
  return fill_once(store, wanted, [&]() -> absl::Status {
    Servers servers(store + "/servers", options);
    CHASQUI_TRY(servers.start());
    CHASQUI_TRY(add_population(servers, population, "user", store));
    return servers.stop();
  });
}

absl::Status fill_once(const std::string& store, const std::string& options,
                       const std::function<absl::Status()>& fill) {
  const std::string path = store + "/options";
  if (std::string found; std::getline(std::ifstream(path), found)) {
    if (found == options) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat(store, " was filled with ", found, ": use these options or another --store"));
  }
  std::error_code error;
  std::filesystem::create_directories(store, error);
  if (error) return absl::InvalidArgumentError(absl::StrCat("cannot create ", store, ": ", error.message()));
  if (!std::filesystem::is_empty(store, error)) {
    return absl::FailedPreconditionError(
        absl::StrCat(store, " is neither empty nor a completely filled store: use another --store"));
  }
  std::fprintf(stderr, "Filling %s\n", store.c_str());
  const auto start = std::chrono::steady_clock::now();
  CHASQUI_TRY(fill());
  std::fprintf(stderr, "Filled in %.0f s\n",
               std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count());
  std::ofstream file(path);
  file << options << '\n';
  return close_file(file, path);
}

absl::StatusOr<std::uint64_t> copy_server_data(const std::string& store, const std::string& folder, bool evict) {
  std::error_code error;
  std::filesystem::copy(store + "/servers", folder, std::filesystem::copy_options::recursive, error);
  if (error) return absl::InternalError(absl::StrCat("cannot copy ", store, " to ", folder, ": ", error.message()));
  std::uint64_t bytes = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    if (!entry.is_regular_file()) continue;
    if (entry.path().extension() == ".sst") bytes += entry.file_size();
    const int descriptor = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    const bool ok = ::fsync(descriptor) == 0 && (!evict || ::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) == 0);
    ::close(descriptor);
    if (!ok) return absl::InternalError(absl::StrCat("cannot sync ", entry.path().string(), ": check the disk space"));
  }
  return bytes;
}

absl::StatusOr<std::vector<ConversationId>> load_devices(const std::string& store, const Population& population,
                                                         const Servers& servers, Devices& devices) {
  absl::Status damaged = absl::DataLossError(absl::StrCat(store, "/devices is damaged: fill another --store"));
  std::ifstream file(store + "/devices");
  std::vector<ConversationId> groups;
  while (groups.size() < population.groups()) {
    std::string hex;
    file >> hex;
    const auto group = ConversationId::from_hex(hex);
    if (!group) return damaged;
    groups.push_back(*group);
  }
  while (devices.size() < population.users()) {
    if (!load_device(file, servers, devices)) return damaged;
  }
  return groups;
}

}  // namespace chasqui::bench::realistic
