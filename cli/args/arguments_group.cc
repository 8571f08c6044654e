// `chasqui group`: one grammar for each action.
#include "cli/args/arguments.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <CLI/Validators.hpp>
#include <string>
#include <vector>

#include "cli/args/message_arguments.h"

namespace chasqui::cli {
namespace {

const std::vector<std::string> roles = {"member", "admin", "owner"};

CLI::App* action(CLI::App& group, Options& options, const char* name, const char* description) {
  CLI::App* sub = group.add_subcommand(name, description);
  sub->fallthrough();
  sub->callback([&options, name] { options.group.action = name; });
  return sub;
}

CLI::App* of_group(CLI::App& group, Options& options, const char* name, const char* description) {
  CLI::App* sub = action(group, options, name, description);
  sub->add_option("GROUP", options.group.group, "Group title or ID, or a prefix of either")->required();
  return sub;
}

CLI::App* about_people(CLI::App& group, Options& options, const char* name, const char* description, bool many) {
  CLI::App* sub = of_group(group, options, name, description);
  if (many) {
    sub->add_option("WHO", options.group.people, "Usernames (@ is optional)")->required();
  } else {  // a list would take what stands behind it, too
    const auto take = [&options](const std::string& who) { options.group.people = {who}; };
    sub->add_option_function<std::string>("WHO", take, "Username (@ is optional)")->required();
  }
  return sub;
}

void add_permissions(CLI::App& sub, Options& options) {
  const auto may = [&](const char* name, std::string& role, const char* description) {
    sub.add_option(name, role, description)->check(CLI::IsMember(roles))->type_name("ROLE");
  };
  may("--send", options.group.send, "Minimum role required to send messages");
  may("--edit", options.group.edit, "Minimum role required to change the title, description and picture");
  may("--add", options.group.add, "Minimum role required to add members");
  sub.add_flag("--history,!--no-history", options.group.history,
               "Whether new members can read messages sent before they joined");
}

void add_people_actions(CLI::App& group, Options& options) {
  about_people(group, options, "add", "Add members to a group", true);
  CLI::App* remove =
      about_people(group, options, "remove", "Remove a member from a group, or withdraw an invitation", false);
  remove->add_flag("--ban", options.group.ban, "Also ban the user from the group until you run `chasqui group unban`");
  about_people(group, options, "unban", "Lift a user's ban", false);
  CLI::App* role = about_people(group, options, "role", "Change a member's role, or transfer ownership", false);
  role->add_option("ROLE", options.group.text, "New role: member, admin or owner")
      ->required()
      ->check(CLI::IsMember(roles));
  CLI::App* mute = about_people(group, options, "mute", "Temporarily stop a member from sending messages", false);
  mute->add_option("--for", options.group.for_s, "Duration of the mute (default 8 hours)")->type_name("SECONDS");
  about_people(group, options, "unmute", "Allow a muted member to send messages again", false);
  about_people(group, options, "admit", "Approve a join request", false);
  about_people(group, options, "deny", "Decline a join request", false);
}

void add_link_actions(CLI::App& group, Options& options) {
  CLI::App* link = of_group(group, options, "link", "Create an invite link, which is printed only once");
  link->add_flag("--approval", options.group.asks_approval,
                 "Require an admin to approve each user who joins with the link");
  link->add_option("--expires", options.group.expires_s, "Time until the link expires (default: never)")
      ->type_name("SECONDS");
  link->add_option("--uses", options.group.uses, "Maximum number of uses (default: no limit)")->type_name("N");
  for (const char* name : {"unlink", "join"}) {
    CLI::App* sub =
        action(group, options, name,
               name[0] == 'j' ? "Join a group with an invite link, or accept an invitation" : "Revoke an invite link");
    sub->add_option("LINK", options.group.group,
                    name[0] == 'j' ? "Invite link or its web address. To accept an invitation, pass the group ID"
                                   : "Invite link, or its ID from `chasqui group show`")
        ->required();
  }
  action(group, options, "preview", "Show the group of an invite link or invitation without joining it")
      ->add_option("LINK", options.group.group, "Invite link or its web address. For an invitation, pass the group ID")
      ->required();
  action(group, options, "decline", "Decline an invitation, without telling its sender")
      ->add_option("GROUP", options.group.group, "Group ID from `chasqui requests`, or a prefix of it")
      ->required();
}

}  // namespace

void add_group_command(CLI::App& grammar, Options& options) {
  CLI::App* group = grammar.add_subcommand("group", "Create, inspect and manage groups");
  group->require_subcommand(1);
  group->fallthrough();
  add_prefix_confirmation(*group, options);
  group->final_callback([&options] { options.command = Command::Group; });

  CLI::App* create = action(*group, options, "create", "Create a group and print its ID");
  create->add_option("TITLE", options.group.text, "Group title")->required();
  create->add_option("WHO", options.group.people, "Usernames of the initial members, other than you");
  create->add_option("--description", options.group.description, "Group description")->type_name("TEXT");
  add_permissions(*create, options);
  of_group(*group, options, "show", "Show a group's details and members");
  for (const char* name : {"title", "description", "picture"}) {
    CLI::App* sub = of_group(*group, options, name, (std::string("Change a group's ") + name).c_str());
    if (name[0] != 'p') {
      sub->add_option("TEXT", options.group.text, "New text. Omit it to clear the current text");
      continue;
    }
    CLI::Option* path =
        sub->add_option("TEXT", options.group.text, "Path of the new picture. Omit it to remove the picture");
    sub->add_option("-o,--out", options.out, "Download the current picture to this directory")->excludes(path);
  }
  add_people_actions(*group, options);
  CLI::App* permissions = of_group(*group, options, "permissions", "Change a group's permissions");
  add_permissions(*permissions, options);
  permissions
      ->add_option("--mention-everyone", options.group.mention_everyone, "Minimum role required to mention @everyone")
      ->check(CLI::IsMember(roles))
      ->type_name("ROLE");
  add_link_actions(*group, options);
  of_group(*group, options, "leave", "Leave a group");
  of_group(*group, options, "delete", "Permanently delete a group and remove all its members");
}

}  // namespace chasqui::cli
