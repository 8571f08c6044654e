// The actions of `chasqui admin`. Each row maps a command line to a route of the HTTP API (core/api/routes.h). The
// grammar, the help, the shell completion and the requests are derived from this table.
#pragma once

#include <array>
#include <span>

namespace chasqui::cli {

// An operand or option, and the request member that it sets.
struct AdminParameter {
  // Since and Until are points in time. They differ in what a day without a time means.
  enum class Type { Text, Number, Duration, Since, Until, Flag, List };

  const char* name = nullptr;  // "USER" or "--name"; null in unused slots
  const char* member = "";     // also replaces {member} in the action's path, result and question
  const char* help = "";
  Type type = Type::Text;
  bool is_required = false;
};

// Selects how admin/admin_output.h prints a response. The plural views are paged lists.
enum class AdminView {
  Result,
  Users,
  Groups,
  Invitations,
  Grants,
  Reports,
  AuditEntries,
  Backlog,
  Account,
  Group,
  CreatedUser,
  Import,
  ResetLink,
  Invitation,
  Token,
  Webhook,
  Retention,
  RetentionPreview,
  Health
};

struct AdminAction {
  const char* name = "";  // empty if the topic itself is the action
  const char* summary = "";
  const char* method = "GET";
  const char* path = "";
  std::array<AdminParameter, 6> parameters = {};
  const char* fixed_members = "{}";  // JSON
  AdminView view = AdminView::Result;
  const char* result = "";         // the output of AdminView::Result
  const char* question = nullptr;  // if set, the action needs a confirmation or --yes
  const char* example = "";        // the arguments that follow the action's name
  bool needs_socket = false;       // the route is not served over HTTP
  bool needs_bot = false;          // the route accepts people too, but the action must not
  bool reviews_grants = false;     // afterwards, the command lists what {user} or the reported user has issued
  bool chooses_return = false;     // on a terminal, admin/return_choice.h replaces the question

  [[nodiscard]] bool is_paged() const {
    return view == AdminView::Users || view == AdminView::Groups || view == AdminView::Invitations ||
           view == AdminView::Grants || view == AdminView::Reports || view == AdminView::AuditEntries ||
           view == AdminView::Backlog;
  }
};

struct AdminTopic {
  const char* name;
  const char* summary;
  std::span<const AdminAction> actions;
};

[[nodiscard]] std::span<const AdminTopic> admin_topics();

}  // namespace chasqui::cli
