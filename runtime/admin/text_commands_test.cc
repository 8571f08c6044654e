// Checks that each released text command becomes the right typed request, and prints what it always has.
#include "runtime/admin/text_commands.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/cluster_api.pb.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/request_parser.h"

namespace chasqui::text_commands_test {

std::optional<TextCommand> parse_line(const std::string& line) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
  return TextCommand::parse(words);
}

// Returns the operation and the fields that the server's parser makes of the command's request.
std::string typed(const std::string& line) {
  const std::optional<TextCommand> command = parse_line(line);
  if (!command) return "unknown";
  std::string allowed;
  const api::Route* route = api::find_route(command->request.method, command->request.target, allowed);
  if (route == nullptr || !api::is_cluster_operation(route->operation)) return "no cluster route";
  const auto request = api::parse_request(*route, command->request.target, command->request.body);
  if (!request.ok()) return request.status().ToString();
  return absl::StrCat(std::string(route->name), " ", boost::json::serialize(api::to_json(**request)));
}

std::string printed(const std::string& line, const std::string& result) {
  return parse_line(line).value().output(result);
}

TEST(TextCommands, each_command_becomes_the_request_of_its_route) {
  EXPECT_EQ(typed("stats"), "get_stats {}");
  EXPECT_EQ(typed("cluster"), "get_cluster {}");
  EXPECT_EQ(typed("invite"), "invite_node {}");
  EXPECT_EQ(typed("invite zone="), R"(invite_node {"zone":""})");
  EXPECT_EQ(typed("invite zone=a address=[::1]:7400"), R"(invite_node {"address":"[::1]:7400","zone":"a"})");
  EXPECT_EQ(typed("drain 2"), R"(drain_node {"node":2})");
  EXPECT_EQ(typed("undrain 2 dry-run"), R"(undrain_node {"node":2,"dry_run":true})");
  EXPECT_EQ(typed("remove 02"), R"(remove_node {"node":2})");
  EXPECT_EQ(typed("replace 5000000000 dry-run"), R"(replace_node {"node":5000000000,"dry_run":true})");
  EXPECT_EQ(typed("move 0 1 4"), R"(move_shard {"shard":0,"from":1,"to":4})");
  EXPECT_EQ(typed("upgrade"), "upgrade_cluster {}");
  EXPECT_EQ(typed("rescue dry-run"), R"(rescue_map {"dry_run":true})");
  EXPECT_EQ(typed("verify"), "start_verification {}");
  EXPECT_EQ(typed("verify-status"), "get_verification {}");
  EXPECT_EQ(typed("confirm-clock"), "confirm_clock {}");
  EXPECT_EQ(typed("backup-info"), "get_backup_info {}");
  EXPECT_EQ(typed("checkpoint"), "create_checkpoints {}");
}

TEST(TextCommands, wrong_operands_make_a_command_unknown) {
  for (const char* line : {"", "dry-run", "drain", "drain dry-run", "drain two", "drain -1", "drain 1 2",
                           "drain 5000000000", "drain 1 dry-run dry-run", "drain dry-run 1", "move 1 2", "upgrade 1",
                           "verify dry-run", "confirm-clock dry-run", "invite dry-run", "invite port=1", "stats all"}) {
    EXPECT_EQ(typed(line), "unknown") << line;
  }
}

TEST(TextCommands, a_success_prints_the_response_unchanged) {
  EXPECT_EQ(printed("drain 2", R"({"status":200,"body":{"done":true,"process":2,"holds":6}})"),
            R"({"done":true,"process":2,"holds":6})");
  EXPECT_EQ(printed("backup-info", "{\"status\":200,\"body\":{\"key_file\":\"/m\xFCller\"}}"),
            "{\"key_file\":\"/m\xFCller\"}");
}

// Released programs repeat a command that has "why", and take any object without "error" for a success.
TEST(TextCommands, only_an_aborted_operation_asks_to_be_repeated) {
  const std::string aborted = R"({"status":503,"body":{"detail":"no leader","code":"ABORTED"}})";
  EXPECT_EQ(printed("drain 2", aborted), R"({"done":false,"why":"no leader"})");
  EXPECT_EQ(printed("replace 2", aborted), R"({"process":2,"replaced":false,"why":"no leader"})");
  EXPECT_EQ(printed("checkpoint", R"({"status":503,"body":{"detail":"not ready","code":"UNAVAILABLE"}})"),
            R"({"error":"not ready"})");
  EXPECT_EQ(printed("replace 2", R"({"status":400,"body":{"detail":"no node 2","code":"FAILED_PRECONDITION"}})"),
            R"({"error":"no node 2"})");
}

TEST(TextCommands, lists_without_a_name_are_printed_as_plain_arrays) {
  api::ClusterStatus status;
  status.add_places()->add_array(3);
  status.add_places();
  EXPECT_EQ(boost::json::serialize(api::to_json(status).at("places")), "[[3],[]]");

  api::NodeBackup info;
  EXPECT_FALSE(api::to_json(info).as_object().contains("checkpoints"));
  info.mutable_checkpoints()->add_array("/store");
  EXPECT_EQ(boost::json::serialize(api::to_json(info).at("checkpoints")), R"(["/store"])");
}

}  // namespace chasqui::text_commands_test
