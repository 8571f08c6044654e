#include "sim/spec/altered_commands.h"

#include "core/shard/apply.h"
#include "core/shard/state_verifier.h"
#include "core/testing/restored_nodes.h"
#include "sim/spec/compare.h"
#include "sim/spec/mismatch.h"
#include "sim/spec/values.h"

namespace chasqui::sim::spec {
namespace {

constexpr std::size_t samples_max = 12;
constexpr int commands_per_shard = 150;

std::uint64_t altered_number(Dice& dice, std::uint64_t value) {
  const std::uint64_t numbers[] = {value + 1, value - 1, dice.roll(1, 8), dice.bits(), UINT64_MAX};
  return any_of(dice, numbers);
}

void alter(Dice& dice, Message& message) {
  const google::protobuf::Reflection& fields = *message.GetReflection();
  std::vector<const Field*> present;
  fields.ListFields(message, &present);
  if (present.empty()) return;
  const Field* field = any_of(dice, present);
  if (dice.chance(field->message_type() == nullptr ? 300'000 : 20'000)) return fields.ClearField(&message, field);
  if (field->is_repeated()) {
    if (field->message_type() == nullptr) return fields.RemoveLast(&message, field);
    return alter(dice, *fields.MutableRepeatedMessage(&message, field, 0));
  }
  const Field::CppType type = field->cpp_type();
  if (type == Field::CPPTYPE_MESSAGE) return alter(dice, *fields.MutableMessage(&message, field));
  if (type == Field::CPPTYPE_UINT64)
    return fields.SetUInt64(&message, field, altered_number(dice, fields.GetUInt64(message, field)));
  if (type == Field::CPPTYPE_UINT32)
    return fields.SetUInt32(&message, field,
                            static_cast<std::uint32_t>(altered_number(dice, fields.GetUInt32(message, field))));
  if (type == Field::CPPTYPE_STRING)
    return fields.SetString(&message, field, dice.chance(500'000) ? "x" : fields.GetString(message, field) + "x");
  fields.ClearField(&message, field);
}

struct Result {
  std::size_t reply_kind = 0;
  std::size_t consequences = 0;
  std::uint64_t hash = 0;
  bool operator==(const Result&) const = default;
};

Result apply_and_store(shard::Machine& machine, testing::MemStore& store, const log::Command& command) {
  log::Entry entry;
  entry.set_log_time_ms(machine.log_time().ms + 1);
  *entry.add_commands() = command;
  const std::string bytes = entry.SerializePartialAsString();
  std::vector<std::string> missing;
  machine.find_uncached_in_entry(bytes, missing);
  const shard::Applied applied =
      machine.apply(machine.applied_index().next(), RaftTerm(machine.numbers().applied_term()), true, bytes);
  WriteBatch batch;
  machine.write_out(batch, UINT64_MAX);
  store.write(batch);
  if (applied.malformed) return {};
  require(applied.replies.size() == 1, "it gets no reply");
  if (const auto* refused = std::get_if<shard::Refused>(&applied.replies.front())) {
    require(refused->code != client::OK && !refused->message.empty(), "its refusal has no reason");
    const bool may_be_join_request = refused->code == client::FAILED_PRECONDITION && !command.send().change().empty();
    const bool may_drop_link = refused->code == client::UNAUTHENTICATED && command.has_renew_device();
    require(applied.consequences.empty() || may_be_join_request || may_drop_link,
            "it is refused, but has consequences");
  }
  return {applied.replies.front().index(), applied.consequences.size(), machine.numbers().rolling_hash()};
}

void require_consistent(const testing::MemStore& store) {
  shard::StateVerifier verifier;
  for (const auto& [key, value] : store.rows()) {
    require(keys::parse(key).has_value(), "an altered command writes a malformed key");
    verifier.add(key, value);
  }
  const peer::ReplicaScan scan = verifier.finish();
  require(shard::is_complete_copy(scan) && scan.gaps() == 0,
          "altered commands leave inconsistent rows: ", verifier.first_gap());
}

}  // namespace

void AlteredCommands::record(const LogAppend& append) {
  for (const LogEntry& logged : append.entries) {
    log::Entry entry;
    if (logged.type != EntryType::Command || !entry.ParseFromString(*logged.payload)) continue;
    for (log::Command& command : *entry.mutable_commands()) {
      // These tell a replica to distrust its rows or its program.
      if (command.has_check_hash() || command.has_scrub() || command.has_raise_level()) continue;
      std::vector<log::Command>& kept = samples_[append.shard][command.body_case()];
      (kept.size() < samples_max ? kept.emplace_back() : any_of(dice_, kept)) = std::move(command);
    }
  }
}

void AlteredCommands::check(testing::Nodes& cluster) const {
  for (const auto& [id, samples] : samples_) {
    testing::MemStore::Rows rows;
    testing::copy_from_leader(cluster, id, rows);
    testing::MemStore store;
    testing::MemStore other_store;
    store.set_rows(rows);
    other_store.set_rows(rows);
    shard::Machine running(id, cluster.shards(), store);
    for (int i = 0; i < commands_per_shard; ++i) {
      log::Command command = any_of(dice_, any_of(dice_, samples).second);
      const std::string payload = command.send().payload();
      if (dice_.chance(800'000)) alter(dice_, command);
      if (command.send().payload() != payload) continue;  // Only the proposer compares it with the digest.
      shard::Machine restarted(id, cluster.shards(), other_store);
      try {
        const Result result = apply_and_store(running, store, command);
        require(result == apply_and_store(restarted, other_store, command), "a restart changes its result");
      } catch (const Mismatch& mismatch) {
        throw Mismatch{"the altered command {" + text_of(command) + "}: " + mismatch.what};
      }
    }
    require(store.rows() == other_store.rows(), "a restart changes the rows that altered commands write");
    require_consistent(store);
  }
}

}  // namespace chasqui::sim::spec
