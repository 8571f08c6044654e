#include "runtime/backup/members.h"

#include "net/address.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/config/shared_settings.h"

namespace chasqui::backup {

format::Member place_of_directory(const std::string& data_dir) {
  format::Member member;
  const DirectoryPlace place = directory_place(data_dir);
  member.set_host(place.host);
  member.set_data_dir(place.path);
  return member;
}

format::Member describe_member(const Config& config) {
  format::Member member = place_of_directory(config.data_dir);
  member.set_listen(config.listen);
  if (const absl::StatusOr<Endpoint> endpoint = parse_endpoint(config.listen); endpoint.ok())
    member.set_is_listen_unique(!endpoint->address().is_unspecified() && !endpoint->address().is_loopback());
  for (const SharedSetting& setting : shared_settings_of(config)) {
    if (setting.is_default) continue;
    format::Member::Setting& recorded = *member.add_settings();
    recorded.set_key(setting.key);
    recorded.set_value(setting.value);
  }
  return member;
}

absl::StatusOr<NewestHeads> read_newest_heads(const Repository& history) {
  CHASQUI_ASSIGN(names, history.list(catalog_folder));
  NewestHeads heads;
  for (const StreamName& stream : streams_newest_first(names)) {
    if (heads.contains(stream.node)) continue;
    absl::StatusOr<format::StreamHead> head = history.read<format::StreamHead>(stream.head_path());
    if (absl::IsDataLoss(head.status())) continue;
    CHASQUI_TRY(head.status());
    head->clear_page();
    if (is_time(head->time_ms())) heads[stream.node] = *std::move(head);
  }
  return heads;
}

absl::StatusOr<std::vector<format::StreamHead>> read_all_heads(const Repository& root) {
  CHASQUI_ASSIGN(names, root.histories());
  std::vector<format::StreamHead> all;
  for (const std::string& name : names) {
    const absl::StatusOr<Repository> history = root.open_history(name);
    const absl::StatusOr<NewestHeads> heads = history.ok() ? read_newest_heads(*history) : history.status();
    if (absl::IsUnavailable(heads.status()) || absl::IsCancelled(heads.status())) return heads.status();
    for (const auto& [node, head] : heads.value_or(NewestHeads())) all.push_back(head);
  }
  return all;
}

}  // namespace chasqui::backup
