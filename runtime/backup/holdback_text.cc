#include "runtime/backup/holdback_text.h"

#include <boost/json.hpp>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/number_list.h"

namespace chasqui::backup {
namespace {

using Reason = Holdback::Reason;

constexpr std::size_t named_max = 5;

bool is_of_shard(Reason reason) {
  return reason <= Reason::NotArchived;
}

std::string sentence(const std::vector<Holdback>& same) {
  std::vector<std::uint64_t> numbers;
  for (const Holdback& one : same) numbers.push_back(is_of_shard(one.reason) ? one.shard.value() : one.node);
  const Holdback first = std::ranges::min(same, {}, &Holdback::time_ms);
  const std::string shards = number_list("shard", numbers, named_max);
  const char* replaced =
      ". A running cluster replaces what is lost, at the latest after `chasqui backup verify`. Otherwise put the file "
      "back, restore to the recovery point with --at if there is one, or restore the rest with --ignore-damage";
  switch (first.reason) {
    case Reason::NoSnapshot:
      return absl::StrCat(
          "there is no usable snapshot of ", shards,
          " yet, so nothing can be restored. Wait for the current backup, or run `chasqui backup create`");
    case Reason::Gap:
      return absl::StrCat("the archive has a gap in ", shards, " (entries ", first.entries.first, " to ",
                          first.entries.last, " of shard ", first.shard.value(),
                          "). Later messages can be restored once a running cluster has taken a new snapshot");
    case Reason::MissingObject:
      return absl::StrCat("backup files of ", shards, " are missing, such as ", first.detail, replaced);
    case Reason::DamagedObject:
      return absl::StrCat("backup files of ", shards, " are damaged, such as ", first.detail, replaced);
    case Reason::NotArchived:
      return absl::StrCat(
          "the archive of ", shards,
          first.time_ms == 0 ? " is not known to be complete" : " is complete only until " + format_time(first.time_ms),
          first.entries.last != 0
              ? ". Later messages are archived, but some of their attachments are not yet"
              : ". Check in `chasqui cluster status` that each shard has a leader that takes part in the backup");
    case Reason::AbsentNode:
      return absl::StrCat(number_list("node", numbers, named_max), numbers.size() == 1 ? " has" : " have",
                          " not written to this backup destination",
                          first.time_ms == 0 ? "" : " since " + format_time(first.time_ms),
                          ". Every node must run, and have the same storage as its backup.destination");
    case Reason::UnreadableAttachment:
      return absl::StrCat("the recovery point waits for attachments that ", number_list("node", numbers, named_max),
                          " cannot read: ", first.detail, ". The backup copies them as soon as they are readable");
    case Reason::Destination: break;
  }
  return "this node cannot use the backup destination: " + first.detail;
}

}  // namespace

std::string format_time(std::int64_t ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

std::vector<std::string> describe(const std::vector<Holdback>& holdbacks) {
  std::map<Reason, std::vector<Holdback>, std::greater<>> by_reason;  // causes before their effects
  for (const Holdback& holdback : holdbacks) by_reason[holdback.reason].push_back(holdback);
  std::vector<std::string> sentences;
  for (const auto& [reason, same] : by_reason) sentences.push_back(sentence(same));
  return sentences;
}

void add_json(const RecoveryPoint& point, boost::json::object& object) {
  constexpr std::size_t listed_max = 100;
  object["recovery_point"] = nullptr;
  if (point.time_ms) object["recovery_point"] = format_time(*point.time_ms);
  const std::vector<std::string> sentences = describe(point.holdbacks);
  object["problems"] = boost::json::array(sentences.begin(), sentences.end());
  boost::json::array& listed = object["holdbacks"].emplace_array();
  for (const Holdback& holdback : point.holdbacks) {
    if (listed.size() == listed_max) break;
    boost::json::object one{{"reason", reason_names.at(static_cast<std::size_t>(holdback.reason))}};
    if (is_of_shard(holdback.reason)) one["shard"] = holdback.shard.value();
    if (holdback.reason == Reason::AbsentNode || holdback.reason == Reason::UnreadableAttachment)
      one["node"] = holdback.node;
    if (holdback.reason == Reason::Gap)
      one.insert({{"first", holdback.entries.first}, {"last", holdback.entries.last}});
    if (holdback.time_ms != 0) one["time"] = format_time(holdback.time_ms);
    if (!holdback.detail.empty()) one["detail"] = holdback.detail;
    listed.push_back(std::move(one));
  }
}

}  // namespace chasqui::backup
