#include "runtime/admin/text_commands.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <span>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/api/routes.h"
#include "google/protobuf/message.h"

namespace chasqui {
namespace {

struct TextCommandRow {
  std::string_view word;
  api::Operation operation;
  std::array<const char*, 3> numbers{};  // the request's fields for the operands, in their order; the rest is null
};

constexpr std::array<TextCommandRow, 19> text_command_rows{{
    {"stats", api::Operation::get_stats},
    {"cluster", api::Operation::get_cluster},
    {"invite", api::Operation::invite_node},
    {"drain", api::Operation::drain_node, {"node"}},
    {"undrain", api::Operation::undrain_node, {"node"}},
    {"remove", api::Operation::remove_node, {"node"}},
    {"replace", api::Operation::replace_node, {"node"}},
    {"move", api::Operation::move_shard, {"shard", "from", "to"}},
    {"cell-add", api::Operation::add_cell, {"cell", "shards"}},
    {"cell-close", api::Operation::close_cell, {"cell"}},
    {"cell-open", api::Operation::open_cell, {"cell"}},
    {"upgrade", api::Operation::upgrade_cluster},
    {"rescue", api::Operation::rescue_map},
    {"verify", api::Operation::start_verification},
    {"verify-status", api::Operation::get_verification},
    {"confirm-clock", api::Operation::confirm_clock},
    {"accept-data-loss", api::Operation::accept_data_loss},
    {"backup-info", api::Operation::get_backup_info},
    {"checkpoint", api::Operation::create_checkpoints},
}};

std::optional<boost::json::object> invite_operands(std::span<const std::string> operands) {
  boost::json::object fields;
  for (const std::string& operand : operands) {
    const std::pair<std::string, std::string> field = absl::StrSplit(operand, absl::MaxSplits('=', 1));
    if (field.first != "address" && field.first != "zone" && field.first != "region") return std::nullopt;
    fields[field.first] = field.second;
  }
  return fields;
}

std::optional<boost::json::object> number_operands(const TextCommandRow& row, std::span<const std::string> operands) {
  boost::json::object fields;
  for (const char* name : row.numbers) {
    if (name == nullptr) break;
    std::uint64_t number = 0;
    if (operands.empty() || !absl::SimpleAtoi(operands.front(), &number)) return std::nullopt;
    if (number > UINT32_MAX && row.operation != api::Operation::replace_node) return std::nullopt;
    fields[name] = number;
    operands = operands.subspan(1);
  }
  if (row.operation == api::Operation::add_cell && !operands.empty() && operands.front().starts_with("region=")) {
    fields["region"] = operands.front().substr(operands.front().find('=') + 1);
    operands = operands.subspan(1);
  }
  if (operands.empty()) return fields;
  const bool has_dry_run = api::route_of(row.operation).request->GetDescriptor()->FindFieldByName("dry_run") != nullptr;
  if (!has_dry_run || operands.size() != 1 || operands.front() != "dry-run") return std::nullopt;
  fields["dry_run"] = true;
  return fields;
}

}  // namespace

std::optional<TextCommand> TextCommand::parse(const std::vector<std::string>& words) {
  if (words.empty()) return std::nullopt;
  const auto row = std::ranges::find(text_command_rows, std::string_view(words.front()), &TextCommandRow::word);
  if (row == text_command_rows.end()) return std::nullopt;
  const auto operands = std::span(words).subspan(1);
  const std::optional<boost::json::object> fields =
      row->operation == api::Operation::invite_node ? invite_operands(operands) : number_operands(*row, operands);
  if (!fields) return std::nullopt;

  const api::Route& route = api::route_of(row->operation);
  TextCommand command;
  command.request.method = route.method;
  command.request.target = route.path;
  boost::json::object body;
  for (const auto& field : *fields) {
    const std::string placeholder = absl::StrCat("{", std::string(field.key()), "}");
    const std::string value = boost::json::serialize(field.value());  // only numbers are part of a path
    if (absl::StrReplaceAll({{placeholder, value}}, &command.request.target) == 0) body[field.key()] = field.value();
  }
  if (!body.empty()) command.request.body = boost::json::serialize(body);
  if (row->operation == api::Operation::replace_node) command.replaced_node = fields->at("node").as_uint64();
  return command;
}

std::string TextCommand::output(std::string_view result) const {
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;  // a message may quote a path or the error of another server
  const boost::json::value parsed = boost::json::parse(result, {}, options);
  const boost::json::value& body = parsed.at("body");
  if (parsed.at("status").as_int64() < 400) return boost::json::serialize(body);

  boost::json::object refusal;
  if (body.at("code") != "ABORTED") {
    refusal["error"] = body.at("detail");
    return boost::json::serialize(refusal);
  }
  if (replaced_node) refusal["process"] = *replaced_node;
  refusal[replaced_node ? "replaced" : "done"] = false;
  refusal["why"] = body.at("detail");
  return boost::json::serialize(refusal);
}

}  // namespace chasqui
