// This home's device at work: client core, journal, transport and names in one place, for the process that holds the
// home's lock.
//
// Happenings go to every subscriber, in order. All callbacks run on the io_context; those of resolve(), name_of() and
// when_online() may run at once, inside the call.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/home/credentials.h"
#include "cli/home/home.h"
#include "cli/home/journal.h"
#include "cli/home/names.h"
#include "cli/media/uploads.h"
#include "core/client/client.h"
#include "net/client/transport.h"

namespace chasqui::cli {

class Device {
 public:
  using Hear = std::function<void(const client::Happening&)>;

  // `servers` override those of the login. The journal is read, and compacted if that pays.
  static absl::StatusOr<std::unique_ptr<Device>> open(boost::asio::io_context& io, const Home& home, Login login,
                                                      net::ServerList servers);
  void start() { transport_->start(); }
  void stop();
  // Nobody hears anything more; what they asked for is forgotten.
  void forget_hearers();

  [[nodiscard]] const client::Credentials& me() const { return login_.credentials; }
  [[nodiscard]] net::Transport& transport() { return *transport_; }
  [[nodiscard]] const client::Client& client() const { return transport_->client(); }
  [[nodiscard]] bool is_synced() const { return synced_; }  // of this connection
  // Whether the server has accepted a message of this run whose event is not in the journal yet.
  [[nodiscard]] bool awaits_own_events() const;
  // Why this device cannot go on at all (logged out elsewhere, journal cannot be written); Ok: it can.
  [[nodiscard]] const absl::Status& end() const { return end_; }
  [[nodiscard]] bool is_revoked() const { return is_revoked_; }
  // Replaces the warnings on stderr about a restored server and about refused messages.
  using NoticeListener = std::function<void(const std::string& notice)>;
  void set_notice_listener(NoticeListener listener) { notice_listener_ = std::move(listener); }
  // A subscriber calls this while it handles a SendRefused that it reports. Otherwise the device warns of it.
  void mark_refusal_reported() { is_refusal_reported_ = true; }
  using RewindListener = std::function<void(const client::Rewind&)>;
  void set_rewind_listener(RewindListener listener) { rewind_listener_ = std::move(listener); }
  using ChatListener = std::function<void(const client::ChatChanged&)>;
  void set_chat_listener(ChatListener listener) { chat_listener_ = std::move(listener); }
  // Best guess at why nothing works just now, for a message at a time-out.
  [[nodiscard]] std::string trouble() const;

  int subscribe(Hear hear);
  // How far the files are that messages wait for; a few times a second while they move.
  int follow_uploads(std::function<void(const UploadProgress&)> hear);
  void unsubscribe(int id) {
    hearers_.erase(id);
    upload_hearers_.erase(id);
  }

  void when_online(std::function<void()> go);
  void when_synced(std::function<void()> go);
  // WHO as typed. NotFound and the like: the server's answer. Waits for the server if the name is not known here.
  void resolve(const std::string& who, std::function<void(absl::StatusOr<UserId>)> done);
  [[nodiscard]] std::optional<UserId> known(const std::string& who) const;
  // WHO as typed, be it a person or a group: somebody's handle, which goes before all else; the id of a group; its
  // title, or the beginning of one or the other (titles.h). Errors as with resolve(); InvalidArgument: it may be
  // several.
  using Found = std::function<void(absl::StatusOr<ConversationId>)>;
  void find(const std::string& who, Found done);
  // Where nobody but a group can be meant.
  void find_group(const std::string& typed, Found done);
  // Titles of those that are groups; without those that are not known and cannot be asked for.
  using TitlesOfGroups = std::map<ConversationId, std::string>;
  using WithTitles = std::function<void(const TitlesOfGroups&)>;
  void with_titles(const std::vector<ConversationId>& conversations, WithTitles done);
  // From now on PresenceHeard and TypingHeard of that user, too; of the last bounds::watched_max.
  void watch(const std::vector<UserId>& users);
  // Undoes "mark as unread", because the user has opened or read the chat.
  void reset_unread_mark(const ConversationId& conversation);
  // The user's handle; "#ID" if the server does not tell.
  void name_of(UserId user, std::function<void(const std::string&)> done);
  // What the server says of them now, once there is a connection. Unavailable: it broke meanwhile.
  using WithProfile = std::function<void(const client::LookupDone&)>;
  void profile_of(UserId user, bool with_picture, WithProfile done);
  // What they call themselves, beside the handle, as it was a minute ago at most; "": nothing, or it is not known.
  void shown_name_of(UserId user, std::function<void(const std::string&)> done);
  [[nodiscard]] std::optional<std::string> known_handle(UserId user) const { return names_.handle(user); }
  [[nodiscard]] std::string nickname_of(UserId user) const;  // empty if there is none
  [[nodiscard]] bool may_be_bot(UserId user) const { return names_.may_be_bot(user); }

 private:
  static constexpr std::size_t titles_asked_max = 40;    // at once
  static constexpr std::int64_t nobody_fresh_s = 600;    // so long nobody is looked up again because a text names them
  static constexpr std::int64_t nobody_kept_s = 86'400;  // ... counts as nobody if there is no look-up left
  static constexpr Duration look_up_costs = seconds(600);       // by a text; at most
  static constexpr Duration look_ups_span = seconds(30 * 600);  // 30 at once
  static constexpr Duration shown_name_stands = seconds(60);
  static constexpr std::size_t shown_names_max = 10'000;
  struct Naming;
  using Resolved = std::function<void(absl::StatusOr<UserId>)>;

  Device(boost::asio::io_context& io, const Home& home, Login login, Journal journal, net::ServerList servers);
  absl::Status persist(const std::vector<std::string>& records);
  void compact_when_quiet();
  void hear(client::Happening&& happening);
  void tell(const UploadProgress& progress);
  void on_file(const client::FileWanted& file, const absl::StatusOr<client::Attachment>& brought);
  void go_online();
  void set_unknown(bool is_unknown);
  void warn(const std::string& notice) const;
  void warn_unless_reported(const client::SendRefused& refused);
  void on_rewind(const client::Rewind& rewind);
  void give_up(const absl::Status& why);
  void look_up_handle(const std::string& handle);
  void look_up_user(UserId user);
  void on_handle(const std::string& handle, const client::LookupDone& done);
  void on_user(UserId user, const client::LookupDone& done);
  void note_shown_name(const client::Profile& profile);
  void describe(const ConversationId& group, std::function<void(const client::GroupDescribed&)> done);
  void on_described(const client::GroupDescribed& described);
  void note_change(const ConversationId& group, const client::Event& event);
  void answer_names(const client::NamesAsked& asked);
  void name_next(const std::shared_ptr<Naming>& naming);
  bool may_look_up(const std::string& handle);

  boost::asio::io_context& io_;
  const Home& home_;
  Login login_;
  Journal journal_;
  Names names_;
  std::unique_ptr<net::Transport> transport_;
  bool compaction_posted_ = false;
  bool is_outdated_ = false;  // the journal holds what was erased
  bool is_revoked_ = false;
  NoticeListener notice_listener_;
  bool is_refusal_reported_ = false;
  RewindListener rewind_listener_;
  ChatListener chat_listener_;
  std::map<ConversationId, Seq> last_accepted_;
  bool synced_ = false;
  absl::Status end_;
  int last_id_ = 0;
  std::vector<UserId> watched_;
  std::map<int, Hear> hearers_;
  std::map<int, std::function<void(const UploadProgress&)>> upload_hearers_;
  const net::ServerList servers_;
  std::unique_ptr<Uploads> uploads_;
  absl::Status upload_trouble_;                  // of the last one
  std::vector<std::function<void()>> offline_;   // waiting for the connection
  std::vector<std::function<void()>> unsynced_;  // likewise, until all is here
  // Look-ups under way, and who waits for them.
  std::map<std::uint64_t, std::function<void(const client::LookupDone&)>> asked_;
  std::map<std::string, std::vector<Resolved>> handles_asked_;
  std::map<UserId, std::vector<std::function<void(const std::string&)>>> users_asked_;
  struct ShownName {
    std::string name;
    MonoTime until;
  };
  std::map<UserId, ShownName> shown_names_;
  std::map<UserId, std::vector<std::function<void(const std::string&)>>> shown_names_asked_;
  std::map<std::uint64_t, ConversationId> described_;
  std::map<ConversationId, std::vector<std::function<void(const client::GroupDescribed&)>>> describing_;
  std::map<ConversationId, std::vector<UserId>> members_;  // of groups, as of this connection
  std::set<ConversationId> untitled_;                      // groups that do not tell theirs to us
  MonoTime look_ups_spent_until_{};
};

}  // namespace chasqui::cli
