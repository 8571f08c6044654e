// A new kind of command leads its author to every place that must know it: this walks the languages and says what
// lacks.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "core/base/levels.h"
#include "core/shard/apply.h"
#include "core/shard/commands/commands.h"
#include "core/testing/mem_store.h"
#include "core/wire/request_table.h"
#include "proto/log.pb.h"
#include "sim/model/logged.h"
#include "tests/model/grant_maker.h"
#include "tests/model/record_maker.h"
#include "tests/model/right_shard.h"

namespace chasqui {
namespace {

const google::protobuf::OneofDescriptor& bodies() {
  const auto* oneof = log::Command::descriptor()->FindOneofByName("body");
  EXPECT_NE(oneof, nullptr);
  return *oneof;
}

// An entry with one empty command of that kind.
log::Entry entry_of(const google::protobuf::FieldDescriptor& kind) {
  log::Entry entry;
  log::Command& command = *entry.add_commands();
  (void)command.GetReflection()->MutableMessage(&command, &kind);
  return entry;
}

log::Entry raise_to_newest() {
  log::Entry entry;
  entry.add_commands()->mutable_raise_level()->set_level(levels::newest);
  return entry;
}

bool is_unknown(const shard::Reply& reply) {
  const auto* refused = std::get_if<shard::Refused>(&reply);
  return refused != nullptr && refused->code == client::UNIMPLEMENTED;
}

bool is_modelled(const google::protobuf::FieldDescriptor& kind) {
  model::RightShard model;
  (void)model.apply(raise_to_newest());  // A newer command is unknown below its feature level.
  return !is_unknown(model.apply(entry_of(kind)).at(0));
}

TEST(Completeness, every_command_has_its_file_and_its_case) {
  const std::filesystem::path shard = std::filesystem::path(CHASQUI_SOURCE_DIR) / "core/shard";
  for (int i = 0; i < bodies().field_count(); ++i) {
    const std::string name = bodies().field(i)->name();
    EXPECT_TRUE(std::filesystem::exists(shard / "commands" / (name + ".cc"))) << name;
    EXPECT_TRUE(std::filesystem::exists(shard / "cases" / (name + ".txt"))) << name;
  }
}

TEST(Completeness, every_command_is_known_to_the_machine) {
  for (int i = 0; i < bodies().field_count(); ++i) {
    const log::Entry entry = entry_of(*bodies().field(i));
    testing::MemStore store;
    shard::Machine machine(ShardId(0), ShardCount{1}, store);
    (void)machine.apply(RaftIndex(1), RaftTerm(1), true, raise_to_newest().SerializeAsString());
    const auto applied = machine.apply(RaftIndex(2), RaftTerm(1), true, entry.SerializeAsString());
    ASSERT_EQ(applied.replies.size(), 1U);
    EXPECT_FALSE(is_unknown(applied.replies[0])) << bodies().field(i)->name();
  }
}

// For any other command, a rule in sim/spec and a text case are enough.
TEST(Completeness, every_command_that_can_take_access_away_is_modelled) {
#define CHASQUI_COMMAND(Message, name, source, behind_gap) {#name, shard::BehindGap::behind_gap},
  const std::map<std::string, shard::BehindGap> commands = {CHASQUI_COMMANDS(CHASQUI_COMMAND)};
#undef CHASQUI_COMMAND
  for (const auto& [name, behind_gap] : commands) {
    if (behind_gap == shard::BehindGap::Skip) continue;
    EXPECT_TRUE(is_modelled(*log::Command::descriptor()->FindFieldByName(name)))
        << name << " can take access away: add it to tests/model/ and sim/model/ (docs/internals/add_a_feature.md)";
  }
}

// One of whatever there may be many of, and a conversation wherever one is named: so each command says something.
void fill(google::protobuf::Message& message) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = message.GetDescriptor()->field(i);
    if (field->name() == "conversation") {
      reflection.SetString(&message, field, ConversationId::direct(UserId(1), UserId(2)).str());
    } else if (field->is_repeated() && field->message_type() != nullptr) {
      fill(*reflection.AddMessage(&message, field));
    }
  }
}

TEST(Completeness, every_modelled_command_is_read_from_the_log_by_the_simulators_model) {
  for (int i = 0; i < bodies().field_count(); ++i) {
    const google::protobuf::FieldDescriptor* kind = bodies().field(i);
    if (!is_modelled(*kind)) continue;
    log::Entry entry = entry_of(*kind);
    log::Command& command = *entry.mutable_commands(0);
    fill(*command.GetReflection()->MutableMessage(&command, kind));
    log::Entry kept;
    const sim::LoggedEntry read = sim::decode_entry({}, RaftIndex(1), entry.SerializeAsString(), kept);
    EXPECT_FALSE(read.commands.empty()) << kind->name();
  }
}

// The model accepts a change that it does not know, so only a comparison with the machine shows what it lacks.
TEST(Completeness, every_account_change_is_compared_with_the_model) {
  using Change = log::AccountChange;
  // I47 checks TOTP, and I48 checks the index of names.
  std::set<int> compared{Change::kBeginTotp, Change::kTotpCode, Change::kRemoveTotp, Change::kIndexName};
  const model::RightShard shard;
  for (std::uint32_t kind = 0; kind < 32; ++kind) {
    for (std::uint32_t variant = 0; variant < 256; ++variant) {
      const model::Numbers draw{kind, 0, variant % 32, 0, variant / 32};
      compared.insert(model::any_administration(shard, draw).transaction().account().what_case());
      compared.insert(model::any_grant_command(shard, draw).transaction().account().what_case());
      const model::Numbers other{kind, variant % 8, variant / 8};
      compared.insert(model::any_application_command(shard, other).transaction().account().what_case());
    }
  }
  const auto& kinds = *Change::descriptor()->FindOneofByName("what");
  for (int i = 0; i < kinds.field_count(); ++i) {
    EXPECT_TRUE(compared.contains(kinds.field(i)->number()))
        << kinds.field(i)->name() << " is missing: add it to sim/model/ and to tests/model/record_maker.cc";
  }
}

TEST(Completeness, every_request_is_in_the_table_or_is_handled_by_the_node_itself) {
  const auto& kinds = *client::ClientFrame::descriptor()->FindOneofByName("body");
  std::string others;
  for (int i = 0; i < kinds.field_count(); ++i) {
    client::ClientFrame frame;
    (void)client::ClientFrame::GetReflection()->MutableMessage(&frame, kinds.field(i));
    if (!wire::effect_of(frame)) others += kinds.field(i)->name() + " ";
  }
  EXPECT_EQ(others, "hello send ack ping typing watch ");
}

// A change to one of these lists widens or narrows what a node or a route may do on a shard.
TEST(Completeness, only_the_intended_commands_are_accepted_from_routes_and_nodes) {
  std::set<std::string> from_api;
  std::set<std::string> from_nodes;
  for (int i = 0; i < bodies().field_count(); ++i) {
    log::Command command;
    (void)log::Command::GetReflection()->MutableMessage(&command, bodies().field(i));
    if (shard::accepts_from(shard::CommandSource::Api, command)) from_api.insert(bodies().field(i)->name());
    if (shard::accepts_from(shard::CommandSource::Node, command)) from_nodes.insert(bodies().field(i)->name());
  }
  EXPECT_EQ(from_api, (std::set<std::string>{"add_device", "apply_retention", "finish_push", "finish_work",
                                             "flag_leaver", "flag_passive", "mark", "reserve_handle", "set_push",
                                             "set_quiet", "touch_device", "transaction"}));
  EXPECT_EQ(from_nodes, (std::set<std::string>{"add_device", "create_account", "delete_account", "move_blobs",
                                               "replace_stores", "set_credential"}));
  EXPECT_EQ(shard::source_of(log::Command()), shard::CommandSource::Leader);
}

TEST(Completeness, only_the_intended_requests_store_data_without_a_session) {
  const auto& kinds = *client::ClientFrame::descriptor()->FindOneofByName("body");
  std::set<std::string> storing;
  for (int i = 0; i < kinds.field_count(); ++i) {
    client::ClientFrame frame;
    (void)client::ClientFrame::GetReflection()->MutableMessage(&frame, kinds.field(i));
    if (wire::source_of(frame) != wire::RequestSource::SessionOrApi) continue;
    if (wire::effect_of(frame) == wire::RequestEffect::Stores) storing.insert(kinds.field(i)->name());
  }
  EXPECT_EQ(storing, (std::set<std::string>{"change_chat", "decline_invitation", "hide", "set_gate", "set_profile"}));
}

// Once a command is known, its number must never mean another: old log entries are read for ever.
TEST(Completeness, no_number_of_a_command_is_used_again) {
  const std::string known =
      "1 create_account, 2 add_device, 3 remove_device, 4 send, 5 mark, 6 notify, 7 move_cursor, 8 renew_device, "
      "9 touch_device, ";
  std::string found;
  for (int number = 1; number < 1'000; ++number) {
    const auto* field = log::Command::descriptor()->FindFieldByNumber(number);
    if (field != nullptr) found += std::to_string(number) + " " + field->name() + ", ";
  }
  EXPECT_EQ(found.substr(0, known.size()), known) << "numbers are only ever added at the end";
  EXPECT_NE(found.find("12 park, 13 unpark, "), std::string::npos) << found;
}

}  // namespace
}  // namespace chasqui
