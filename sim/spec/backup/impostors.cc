#include "sim/spec/backup/impostors.h"

#include "sim/spec/backup/contents.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {

void check_impostor(Cluster copy, Dice& dice) {
  auto& [shard, log] = any_of(dice, copy.logs);
  Process& process = copy.processes[log.leader - 1];
  const StoredShard stored = Contents(copy).shards.at(shard);
  const char* who = "a server that was rolled back";
  backup::OtherBackups others = backup::OtherBackups::None;
  absl::StatusCode code = absl::StatusCode::kFailedPrecondition;
  bool is_newcomer = false;
  bool is_held = false;
  if (const std::uint64_t kind = dice.roll(0, 7); kind == 0) {
    who = "another cluster with the same name";
    copy.identity.set_id(std::string(identity::id_bytes, 'b'));
    process.binding.reset();
    if (dice.chance(500'000)) copy.destination.objects.erase("owner");
    others = backup::OtherBackups::OfThisName;
  } else if (kind == 1 && copy.destination.marker == backup::Layout::Bundles) {
    who = "a server with a copy of the data directory";
    ++copy.settings.seat.current;
    code = absl::StatusCode::kUnavailable;
  } else if (kind == 2) {
    who = "a new node at a destination without its history";
    is_newcomer = true;
    process.binding.reset();
    others = dice.chance(500'000) ? backup::OtherBackups::OfThisName : backup::OtherBackups::OfAnotherName;
    copy.destination = {};
    copy.destination.other_histories = {
        others == backup::OtherBackups::OfThisName ? "2-" + absl::BytesToHexString(copy.settings.cluster) : "1-other"};
  } else if (kind == 3) {
    who = "an upgraded node at a bare mount point";
    process.binding = backup::bind_destination(std::nullopt, "memory", true);
    copy.destination = {};
  } else if (kind == 6) {
    who = "a member that has started empty";
    is_held = true;
    process.binding.reset();
    copy.destination = {};
    backup::format::Member& place = *copy.destination.other_heads.emplace_back().mutable_member();
    place.set_data_dir("/data");
    copy.settings.member = place;
  } else if (kind == 7 && copy.destination.get(backup::claim_path).ok()) {
    who = "a node whose cluster has been recovered without it";
    is_held = true;
    copy.destination.successors = {"recovery"};
  } else if (kind == 4 && stored.snapshots.back().index < log.entries.size()) {
    who = "a server that was rolled back and has caught up with other entries";
    log.entries.back().command += "other";
    is_held = copy.destination.get(backup::claim_path).ok();
  } else {
    log.entries.pop_back();
    is_held = copy.destination.get(backup::claim_path).ok();
  }
  copy.start(process);
  const std::uint64_t writes = copy.destination.writes;
  for (int rounds = 2; rounds > 0; --rounds) {
    backup::RoundRequest request = copy.request_of(process);
    request.is_newcomer = is_newcomer;
    copy.run_archive_round(process, request);
    const backup::Report& report = process.archiver->report();
    require(copy.destination.writes == writes, who, " writes to the destination");
    require((process.archiver->progress().data == DataState::Held) == is_held, who, is_held ? " serves" : " is held");
    require(report.archive_error.code() == code && report.other_backups == others, who, " reports ",
            report.archive_error.ToString());
  }
}

}  // namespace chasqui::sim::spec::archive
