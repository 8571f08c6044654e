#include "sim/spec/backup/takeover.h"

#include <algorithm>

#include "absl/strings/str_join.h"
#include "core/backup/names.h"
#include "core/backup/succession.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {
namespace {

backup::NewestHeads newest_heads_in(const MemoryDestination& destination) {
  backup::NewestHeads heads;
  for (const backup::StreamName& stream : backup::streams_newest_first(destination.list(backup::catalog_folder))) {
    backup::format::StreamHead head;
    if (head.ParseFromString(destination.objects.at(stream.head_path()).content)) heads.emplace(stream.node, head);
  }
  return heads;
}

}  // namespace

void check_takeover(Cluster copy, Dice dice) {
  if (copy.destination.marker != backup::Layout::Bundles) return;  // The older layout has no leases.
  std::vector<std::uint64_t> running;
  for (Process& process : copy.processes) {
    if (!std::exchange(process.archiver, nullptr) || dice.chance(500'000)) continue;
    copy.start(process);
    running.push_back(process.node);
  }
  backup::WriterWatch watch;
  backup::WriterWatch::Verdict verdict = watch.observe(copy.now, newest_heads_in(copy.destination));
  for (int rounds = 2; rounds > 0; --rounds) {
    require(verdict.running.empty() && std::ranges::includes(verdict.unknown, running),
            "a recovery would not wait for the nodes that still run");
    copy.pass_time(dice, interval_ms, 3);
    for (Process& process : copy.processes) {
      if (process.archiver) copy.run_archive_round(process, copy.request_of(process));
    }
    verdict = watch.observe(copy.now, newest_heads_in(copy.destination));
  }
  require(verdict.running == running && verdict.unknown.empty(), "a recovery finds the nodes [",
          absl::StrJoin(verdict.running, ", "), "] running and waits for [", absl::StrJoin(verdict.unknown, ", "),
          "], but [", absl::StrJoin(running, ", "), "] run");
}

}  // namespace chasqui::sim::spec::archive
