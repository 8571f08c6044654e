#include "cli/args/message_arguments.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <CLI/Validators.hpp>
#include <string>

#include "absl/strings/str_join.h"
#include "cli/format/content_json.h"
#include "core/base/bounds.h"

namespace chasqui::cli {
namespace {

void add_who(CLI::App& sub, Options& options) {
  sub.add_option("WHO", options.who, "Username (@ is optional)")->required();
}

// Words are one text, as with send.
void join_words(CLI::App& sub, Options& options, Command command) {
  sub.final_callback([&options, command] {  // takes the place of add_command()'s
    options.command = command;
    options.text = absl::StrJoin(options.words, " ");
  });
}

// About an earlier message.
void add_about(CLI::App& grammar, Options& options) {
  struct About {
    Command command;
    const char* name;
    const char* description;
    const char* text;
  };
  for (const About& about :
       {About{Command::Reply, "reply", "Reply to a message", "Text of the reply"},
        About{Command::Edit, "edit", "Edit your message within 15 minutes of sending it", "New text of the message"},
        About{Command::Delete, "delete", "Delete your message for everyone, or any message for yourself", nullptr},
        About{Command::React, "react", "Add or remove a reaction",
              "Emoji, such as 👍. Omit it to remove your reaction"},
        About{Command::Pin, "pin", "Pin a message (at most 3 per conversation)", nullptr},
        About{Command::Unpin, "unpin", "Unpin a message", nullptr}}) {
    CLI::App* sub = add_command(grammar, options, about.command, about.name, about.description);
    add_who(*sub, options);
    add_seq(*sub, options);
    if (about.text != nullptr) {
      CLI::Option* said = sub->add_option("TEXT", options.words, about.text);
      if (about.command != Command::React) said->required();
    }
    if (about.command == Command::Delete) {
      add_prefix_confirmation(*sub, options);
      sub->add_flag("--for-me", options.for_me, "Hide the message only for you, on all your devices");
    }
    join_words(*sub, options, about.command);
  }
  CLI::App* vote = add_command(grammar, options, Command::Vote, "vote", "Vote in a poll, or retract your vote");
  add_who(*vote, options);
  add_seq(*vote, options);
  vote->add_option("OPTION", options.words, "Option numbers, starting at 1. Omit them to retract your vote")
      ->check(CLI::Range(std::uint64_t{1}, bounds::poll_options_max));
}

void add_contents(CLI::App& grammar, Options& options) {
  CLI::App* poll = add_command(grammar, options, Command::Poll, "poll", "Create a poll");
  add_who(*poll, options);
  poll->add_option("QUESTION", options.words, "The question, followed by 2 to 12 options")->required()->expected(3, 13);
  poll->add_option("--choices", options.choices, "Number of options that each voter may choose (default 1)")
      ->check(CLI::Range(std::uint64_t{1}, bounds::poll_options_max));
  CLI::App* location = add_command(grammar, options, Command::Location, "location", "Send a location");
  add_who(*location, options);
  location
      ->add_option("LATITUDE", options.words,
                   "Latitude and longitude in degrees, such as -12.0464 -77.0428, and an optional name")
      ->required()
      ->expected(2, 3);
  CLI::App* contact = add_command(grammar, options, Command::Contact, "contact", "Send a contact card");
  add_who(*contact, options);
  contact->add_option("NAME", options.words, "Name of the contact, or @username for a user of this server")->required();
  contact->add_option("--phone", options.phone, "Phone number of the contact");
  CLI::App* timer = add_command(grammar, options, Command::Timer, "timer",
                                "Make a conversation's new messages disappear for everyone after a set time");
  add_who(*timer, options);
  add_prefix_confirmation(*timer, options);
  timer->add_option("TIME", options.words, "Time until messages disappear, such as 30s, 10m, 24h or 7d, or off")
      ->required()
      ->expected(1)
      ->check([](const std::string& typed) {
        return parse_seconds(typed)
                   ? std::string()
                   : "invalid duration: use a value such as 30s, 10m, 24h or 7d (at most 366d), or off";
      });
  grammar.get_subcommand("send")->add_flag(
      "--unchanged", options.is_unchanged,
      "Keep the EXIF and location metadata of images and videos, which is removed by default");
  CLI::App* save = add_command(grammar, options, Command::Save, "save", "Download a message's attachments");
  add_who(*save, options);
  add_seq(*save, options);
  save->add_option("-o,--out", options.out, "Directory to download to (default: the current directory)")
      ->check(CLI::ExistingDirectory)
      ->type_name("DIR");
  CLI::App* forward = add_command(grammar, options, Command::Forward, "forward", "Forward a message");
  add_who(*forward, options);
  add_seq(*forward, options);
  forward->add_option("TO", options.to, "Username of the recipient")->required();
}

void add_profile(CLI::App& grammar, Options& options) {
  CLI::App* profile = add_command(grammar, options, Command::Profile, "profile",
                                  "Show a user's display name and profile picture, or set your own");
  CLI::Option* who = profile->add_option("WHO", options.who, "Username (@ is optional). Omit it for your own profile");
  const auto set_name = [&options](const std::string& name) { options.profile.name = name; };
  profile->add_option_function<std::string>("--name", set_name, "Set your display name. Pass \"\" to remove it")
      ->type_name("TEXT")
      ->excludes(who);
  CLI::Option* picture =
      profile
          ->add_option(
              "--picture", options.profile.picture,
              "Set your profile picture. The image is scaled down, and its EXIF and location metadata is removed")
          ->check(CLI::ExistingFile)
          ->type_name("FILE")
          ->excludes(who);
  profile->add_flag("--no-picture", options.profile.no_picture, "Remove your profile picture")
      ->excludes(who)
      ->excludes(picture);
  profile->add_option("-o,--out", options.out, "Download the profile picture to this directory")
      ->check(CLI::ExistingDirectory)
      ->type_name("DIR");
}

void add_people(CLI::App& grammar, Options& options) {
  CLI::App* presence = add_command(grammar, options, Command::Presence, "presence",
                                   "Show whether a user is online, or when they were last seen");
  add_who(*presence, options);
  presence->add_flag("--follow", options.follow, "Keep printing presence and typing updates until interrupted");
  CLI::App* privacy =
      add_command(grammar, options, Command::Privacy, "privacy", "Show or change your privacy settings");
  privacy->add_option("--presence", options.presence, "Who can see your online, typing and last-seen status")
      ->check(CLI::IsMember({"everyone", "contacts", "nobody"}));
  privacy->add_option("--adds", options.adds, "Who can add you to a group directly. Other users can only invite you")
      ->check(CLI::IsMember({"everyone", "contacts", "nobody"}));
  privacy
      ->add_option("--read-receipts", options.read_receipts,
                   "Whether to use read receipts. When off, you neither send nor see them")
      ->check(CLI::IsMember({"on", "off"}));
  privacy
      ->add_option("--profile", options.seen_by,
                   "Who can see your display name and picture. Other users see only your username")
      ->check(CLI::IsMember({"everyone", "contacts", "nobody"}));
  add_profile(grammar, options);
  const auto towards = [&](Command command, const char* name, const char* description) {
    add_who(*add_command(grammar, options, command, name, description), options);
  };
  towards(Command::Block, "block", "Block a user without notifying them");
  towards(Command::Unblock, "unblock", "Unblock a user; messages sent while they were blocked stay hidden");
  towards(Command::Accept, "accept", "Accept a message request; its sender then gets delivery and read receipts");
  add_command(grammar, options, Command::Requests, "requests", "List pending message requests and group invitations");
  CLI::App* receipts =
      add_command(grammar, options, Command::Receipts, "receipts", "Show who received and read a message, and when");
  receipts->add_option("WHO", options.who, "Username or group ID")->required();
  add_seq(*receipts, options);
  add_command(grammar, options, Command::Conversations, "conversations",
              "List your conversations with their unread counts");
  CLI::App* log = add_command(grammar, options, Command::Log, "log",
                              "Print a conversation's events, and each member's receipts and visible ranges");
  log->add_option("WHO", options.who, "Username or group ID")->required();
}

}  // namespace

void add_prefix_confirmation(CLI::App& sub, Options& options) {
  sub.add_flag("-y,--yes", options.chats.is_confirmed, "Do not ask to confirm a group that was named by a prefix");
}

void add_seq(CLI::App& sub, Options& options) {
  sub.add_option("SEQ", options.seq, "Sequence number of the message, as shown by `chasqui history --numbers`")
      ->required()
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 62));
}

void add_message_commands(CLI::App& grammar, Options& options) {
  add_about(grammar, options);
  add_contents(grammar, options);
  add_people(grammar, options);
}

}  // namespace chasqui::cli
