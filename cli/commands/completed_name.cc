#include "cli/commands/completed_name.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/ask_once.h"
#include "cli/format/json_members.h"
#include "cli/format/printable.h"
#include "cli/home/titles.h"
#include "cli/terminal/prompts.h"

namespace chasqui::cli {
namespace {

// Returns how the question begins, or "" if the user can undo the command.
std::string destructive_action(const Options& options) {
  if (options.command == Command::Delete) return "Delete this message in";
  if (options.command == Command::Timer) return "Change when messages disappear in";
  if (options.command != Command::Group) return "";
  const GroupOptions& group = options.group;
  const std::string people = absl::StrJoin(group.people, ", ");
  if (group.action == "delete") return "Permanently delete";
  if (group.action == "leave") return "Leave";
  if (group.action == "remove") return absl::StrCat("Remove ", people, " from");
  if ((group.action == "description" || group.action == "picture") && group.text.empty() && options.out.empty())
    return absl::StrCat("Remove the ", group.action, " of");
  return group.action == "role" && group.text == "owner" ? absl::StrCat("Make ", people, " the owner of") : "";
}

}  // namespace

absl::Status confirm_completed_name(Options& options) {
  const std::string action = destructive_action(options);
  std::string& name = options.command == Command::Group ? options.group.group : options.who;
  if (action.empty() || options.chats.is_confirmed || !is_interactive() || ConversationId::from_hex(name))
    return absl::OkStatus();
  const std::string typed = name;
  if (options.command != Command::Group) {  // There, a username goes before a title.
    const absl::StatusOr<std::string> id = resolve_conversation(options);
    if (!id.ok() || !ConversationId::from_hex(*id).value_or(ConversationId()).is_group()) return id.status();
    name = *id;
  }
  const auto group = ask_for(options, {{"group", boost::json::object{{"action", "show"}, {"group", name}}}}, "group");
  // A former member cannot see the group, and can change nothing for others.
  if (absl::IsPermissionDenied(group.status())) return absl::OkStatus();
  if (!group.ok()) return group.status();
  name = string_at(*group, "conversation");
  const std::string title = string_at(*group, "title");
  if (fold_title(title) == fold_title(typed)) return absl::OkStatus();
  return require_confirmation(printable(absl::StrCat(action, " the group \"", title, "\"?"), " "));
}

}  // namespace chasqui::cli
