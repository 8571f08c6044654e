// group ACTION ...: one change of a group, or how it stands.
#include <boost/json.hpp>
#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands/commands.h"
#include "cli/commands/file_command.h"
#include "cli/format/group_text.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"
#include "core/base/bounds.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::uint64_t ask_id = 1;

json::object permissions(const GroupOptions& group) {
  json::object may;
  if (!group.send.empty()) may["send"] = group.send;
  if (!group.edit.empty()) may["edit"] = group.edit;
  if (!group.add.empty()) may["add"] = group.add;
  if (!group.mention_everyone.empty()) may["mention_everyone"] = group.mention_everyone;
  if (group.history) may["history"] = *group.history;
  return may;
}

bool takes_link(const GroupOptions& group) {
  return group.action == "unlink" || group.action == "join" || group.action == "preview";
}

// An invitation has no member count.
std::string preview_words(const json::object& preview) {
  std::string words = absl::StrCat(printable(string_at(preview, "title"), " "), "\n");
  if (preview.contains("invited_by"))
    absl::StrAppend(&words, "invited by ", printable(string_at(preview, "invited_by")), "\n");
  if (preview.contains("members")) absl::StrAppend(&words, "members: ", number_at(preview, "members"), "\n");
  if (flag_at(preview, "is_member")) return words + "you are a member\n";
  if (flag_at(preview, "has_requested")) return words + "your join request is waiting for an admin's approval\n";
  return flag_at(preview, "approval") ? words + "an admin must approve your join request\n" : words;
}

json::object request_of(const GroupOptions& group) {
  const auto in_ms = [](std::uint64_t seconds) {
    return net::now().wall.ms + static_cast<std::int64_t>(seconds) * 1000;
  };
  json::array who;
  for (const std::string& handle : group.people) who.emplace_back(handle);
  json::object body{{"action", group.action}, {"group", group.group}, {"who", std::move(who)}, {"text", group.text}};
  if (takes_link(group)) {
    body["link"] = group.group;
    body["group"] = group.group.substr(0, group.group.find('.'));
  }
  if (group.action == "role") body["role"] = group.text;
  if (group.action == "mute") body["until_ms"] = in_ms(group.for_s);
  if (group.action == "unmute") body["action"] = "mute";
  if (group.action == "create") body["description"] = group.description;
  if (group.action == "create" || group.action == "permissions") body["permissions"] = permissions(group);
  // An older process that serves this home would ignore the new permission, but it refuses an unknown action.
  if (!group.mention_everyone.empty()) body["action"] = "permissions_with_everyone";
  body["ban"] = group.ban;
  body["approval"] = group.asks_approval;
  if (group.expires_s != 0) body["expires_ms"] = in_ms(group.expires_s);
  body["uses"] = group.uses;
  return body;
}

class GroupAsker {
 public:
  GroupAsker(Session& session, const Options& options) : session_(session), options_(options) {}

  int run() {
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); },
                              [this](const absl::Status& why) { session_.finish(why); });
    session_.channel().request({{"id", ask_id}, {"group", request_of(options_.group)}});
    absl::Status status = session_.run();
    if (is_kept_ && exit_code(status) == exit_unreachable) {
      status = absl::Status(
          status.code(),
          absl::StrCat(
              status.message(),
              "; the change is queued and will be sent by the next chasqui command on this device: do not repeat it"));
    }
    report(status);
    return exit_code(status);
  }

 private:
  void on_reply(const json::object& reply) {
    if (const absl::Status status = error_of(reply); !status.ok()) return session_.finish(status);
    session_.progress();
    if (reply.contains("kept")) {
      is_kept_ = true;
    } else if (const json::object* sent = object_at(reply, "sent")) {
      print(*sent);
      session_.finish(absl::OkStatus());
    } else if (const json::object* preview = object_at(reply, "preview")) {
      std::printf("%s", (options_.json ? json::serialize(*preview) + "\n" : preview_words(*preview)).c_str());
      session_.finish(absl::OkStatus());
    } else if (const json::object* declined = object_at(reply, "declined")) {
      std::printf("%s\n", options_.json ? json::serialize(*declined).c_str() : "the invitation is declined");
      session_.finish(absl::OkStatus());
    } else if (const json::object* group = object_at(reply, "group")) {
      options_.json ? std::printf("%s\n", json::serialize(*group).c_str())
                    : std::printf("%s", description_words(*group).c_str());
      session_.finish(absl::OkStatus());
    }
  }

  // For people what they need next: the id of a new group, a link, else that it is done.
  void print(const json::object& sent) const {
    const std::string link = string_at(sent, "link");
    if (options_.json) {
      std::printf("%s\n", json::serialize(sent).c_str());
    } else if (options_.group.action == "create") {
      std::printf("%s\n", string_at(sent, "conversation").c_str());
    } else if (!link.empty()) {
      std::printf("%s\n", link.c_str());
    } else {
      std::printf("✓ %llu\n", static_cast<unsigned long long>(number_at(sent, "seq")));
    }
  }

  Session& session_;
  const Options& options_;
  bool is_kept_ = false;
};

// A picture is a file that is brought first, but for who names what is there already.
bool is_hash(const std::string& said) {
  const bool is_id = said.size() == 2 * bounds::group_picture_bytes || said.size() == 2 * bounds::digest_bytes;
  return is_id && said.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
}

int run_picture(Options options) {
  absl::Status status;
  if (!options.out.empty()) {
    status = save_picture(options);
  } else {
    const absl::StatusOr<std::string> hash = bring_picture(options);
    if (hash.ok()) {
      options.group.text = *hash;
      return run_group(options);
    }
    status = hash.status();
  }
  report(status);
  return exit_code(status);
}

}  // namespace

int run_group(const Options& options) {
  const auto link = takes_link(options.group) ? unwrap_link(options.group.group) : options.group.group;
  if (!link) return finish_command(absl::InvalidArgumentError("the invite link is incomplete: copy the whole address"));
  if (*link != options.group.group) {
    Options unwrapped = options;
    unwrapped.group.group = *link;
    return run_group(unwrapped);
  }
  const bool names_file = !options.group.text.empty() && !is_hash(options.group.text);
  if (options.group.action == "picture" && (names_file || !options.out.empty())) return run_picture(options);
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) {
    report(session.status());
    return exit_code(session.status());
  }
  return GroupAsker(**session, options).run();
}

}  // namespace chasqui::cli
