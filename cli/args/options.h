// What the person typed, and what the environment says.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace chasqui::cli {

enum class Command {
  None,
  Register,
  Login,
  Logout,
  Chat,
  Send,
  Reply,
  Edit,
  Delete,
  React,
  Pin,
  Unpin,
  Poll,
  Vote,
  Location,
  Contact,
  Timer,
  Forward,
  Presence,
  Privacy,
  DoNotDisturb,
  QuietHours,
  Nickname,
  Profile,
  Devices,
  Access,
  Password,
  Unregister,
  Export,
  Receipts,
  Conversations,
  Save,
  Log,
  Block,
  Unblock,
  Accept,
  Requests,
  History,
  Inbox,
  Group,
  Completion,
  Cluster,
  Help,
  Api,
  Doctor,
  Admin,
  ResetPassword,
  Sso,
  Totp,
  Token,
  Report,
  Directory,
  Chats,
  OrganizeChat,
  Starred,
  Server,
  Search,
};

enum class ChatAction {
  Mute,
  Unmute,
  Archive,
  Unarchive,
  Pin,
  Unpin,
  MarkUnread,
  MarkRead,
  Clear,
  Delete,
  Star,
  Unstar
};

// `chasqui chats`, and the commands that organize a chat.
struct ChatOptions {
  ChatAction action = ChatAction::Mute;
  std::uint32_t mute_for_s = 0;  // 0: indefinitely
  bool allows_mentions = false;
  bool is_confirmed = false;
  bool only_unread = false;
  bool only_groups = false;
  bool lists_archived = false;
};

// The filters of `chasqui search`.
struct SearchOptions {
  std::string from;
  std::string has;
  std::optional<std::int64_t> since_ms;
  std::optional<std::int64_t> until_ms;
};

struct NicknameOptions {
  std::vector<std::string> words;
  bool removes = false;
};

// `chasqui dnd` and `chasqui quiet-hours`. Without `words`, they only print the settings.
struct QuietOptions {
  std::vector<std::string> words;  // "on", "off", or periods
  std::uint32_t for_s = 0;         // 0: not passed
  std::optional<std::int64_t> until_ms;
  std::string time_zone;  // empty: that of this machine
};

// `chasqui group ACTION ...`; what belongs to which action says arguments_group.cc.
struct GroupOptions {
  std::string action;
  std::string group;  // its id; of join and unlink: a link
  std::string text;   // a title, a description, a picture, a role
  std::vector<std::string> people;
  std::string description;
  std::string send;  // roles
  std::string edit;
  std::string add;
  std::string mention_everyone;
  std::optional<bool> history;
  bool ban = false;
  bool asks_approval = false;
  std::uint64_t expires_s = 0;
  std::uint32_t uses = 0;
  std::uint64_t for_s = 8 * 3600;
};

// `chasqui profile`: what one shows of oneself; none of these: only say how it is.
struct ProfileOptions {
  std::optional<std::string> name;
  std::string picture;  // a file
  bool no_picture = false;
};

// `chasqui devices [NUMBER]`: what becomes of that one; neither: they are listed.
struct DeviceOptions {
  std::uint32_t number = 0;  // 0: this one
  std::optional<std::string> name;
  bool ends = false;
  bool links = false;  // instead: one more is logged in, by a link
};

struct AdminAction;

// `chasqui admin TOPIC ACTION ...`
struct AdminOptions {
  const AdminAction* action = nullptr;
  std::map<std::string, std::vector<std::string>> values;  // of the given parameters, by request member
  bool has_data_directory = false;                         // --data-dir was passed
  bool has_home = false;                                   // --home was passed, or CHASQUI_HOME is set
  bool prints_csv = false;
  bool is_confirmed = false;
};

struct Options {
  Command command = Command::None;
  // Of all commands.
  std::string server;  // URLs, commas between; empty: the login's, else the default
  std::string home;
  std::string ca_file;
  bool json = false;
  std::string color = "auto";    // auto, always, never
  std::uint32_t timeout_s = 30;  // without any progress
  bool has_timeout = false;      // --timeout was passed
  // Of some.
  std::uint32_t ends_device = 0;
  std::string who;                        // WHO, HANDLE, SHELL, or help's COMMAND
  std::vector<std::string> help_actions;  // ACTION in `chasqui help COMMAND ACTION...`
  std::string password_file;
  std::optional<std::string> text;  // nullopt: from stdin
  std::uint64_t seq = 0;            // of the message that it is about
  bool numbers = false;
  std::vector<std::string> words;  // arguments behind WHO [SEQ]
  bool for_me = false;             // delete
  std::uint64_t choices = 1;       // poll
  std::string phone;               // contact
  std::string to;                  // forward: to whom
  std::string presence;            // privacy: everyone, contacts, nobody; empty: only say how it is
  std::string adds;                // likewise
  std::string seen_by;             // likewise: who sees name and picture
  std::string read_receipts;       // likewise: on, off
  std::optional<std::uint64_t> after_seq;
  std::uint64_t limit = 50;
  bool read = false;  // of inbox
  bool follow = false;
  bool force = false;
  bool is_unchanged = false;  // files: with camera and place data, and no preview
  std::string cluster;
  std::vector<std::uint64_t> nodes;
  int certificate_days = 0;  // 0: the default

  std::string data_directory = "/var/lib/chasqui";  // cluster: of the server on this machine
  std::vector<std::string> operands;                // cluster: of its action
  std::string address;                              // cluster invite and join: of this machine, for peers
  std::string zone;
  std::string region;
  std::uint32_t cell_shards = 64;  // cluster cell add
  std::uint32_t threads = 0;       // cluster join; 0: as many as the inviting node
  bool is_undone = false;          // cluster drain
  bool is_trial = false;
  bool prints_scenario = false;    // cluster status
  bool waits = false;              // cluster status and drain
  std::string out;                 // a folder, or the file of doctor --bundle
  std::vector<std::string> files;  // send: that go with it
  std::string piped_name;          // send: the name of an attachment that is read from a pipe
  GroupOptions group;
  ProfileOptions profile;
  DeviceOptions device;
  std::optional<std::string> revoked_grant;  // access: its ID
  std::string new_password_file;
  bool others_out = false;  // password: the other devices are logged out
  std::string request;      // api: a ClientFrame in JSON

  ChatOptions chats;
  QuietOptions quiet;
  NicknameOptions nickname;
  SearchOptions search;
  AdminOptions admin;
  std::string link;    // an invitation or password reset link, or only its token
  std::string totp;    // a TOTP code or a recovery code
  std::string reason;  // of a report
  std::string cursor;  // where a list continues
  bool lists_all = false;
  bool uses_sso = false;
};

constexpr const char* default_server = "http://127.0.0.1:8080";

}  // namespace chasqui::cli
