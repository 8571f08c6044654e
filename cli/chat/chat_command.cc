// chat WHO: what was said last, what comes, and what is typed, with the state of each message of one's own.
//
// What is typed is on disk before it is sent, and is sent in order and once, now or when the server is back. What is
// shown is marked as shown and read. Other commands of this home are served meanwhile. What is about an earlier message
// (chat_words.h) stands as a line of its own, with that one's number. Over 400 lines because it is one conversation on
// one screen: what is typed and what is heard meet in the state of it, and all its parts share what is known of it.
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdio>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/chat/chat_days.h"
#include "cli/chat/chat_files.h"
#include "cli/chat/chat_joins.h"
#include "cli/chat/chat_streams.h"
#include "cli/chat/chat_unsent.h"
#include "cli/chat/chat_words.h"
#include "cli/chat/chat_writers.h"
#include "cli/commands/commands.h"
#include "cli/format/content_json.h"
#include "cli/format/event_text.h"
#include "cli/format/gate_text.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/receipts_text.h"
#include "cli/home/edits.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"
#include "cli/media/uploads.h"
#include "cli/terminal/screen.h"
#include "core/base/bounds.h"
#include "core/base/text.h"
#include "core/wire/message_kinds.h"
#include "core/wire/tick_counter.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr std::uint32_t tail_events = 20;
constexpr auto tail_patience = std::chrono::seconds(3);   // then the chat begins with what the home has
constexpr auto leave_patience = std::chrono::seconds(2);  // for what was typed last to be accepted
constexpr std::size_t own_max = 1000;                     // messages whose state is followed
constexpr std::size_t delayed_lines_max = 100'000;

class Chat {
 public:
  Chat(Session& session, const Options& options, Screen& screen, bool is_terminal)
      : session_(session),
        device_(*session.device()),
        options_(options),
        screen_(screen),
        is_terminal_(is_terminal),
        files_(session.io(), options,
               {[this](const std::string& words) { screen_.show_status(words); }, [this] { end_if_all_sent(); }}),
        tail_timer_(session.io()),
        leave_timer_(session.io()),
        streams_(session.io(), screen) {}

  absl::Status run() {
    device_.subscribe([this](const client::Happening& happening) { hear(happening); });
    device_.follow_uploads([this](const UploadProgress& progress) { on_upload(progress); });
    device_.set_notice_listener([this, alive = std::weak_ptr<int>(alive_)](const std::string& notice) {
      alive.expired() ? print_notice(notice) : screen_.show_status(notice);
    });
    device_.set_rewind_listener([this](const client::Rewind& rewind) { on_rewind(rewind); });
    device_.set_chat_listener([this, alive = std::weak_ptr<int>(alive_)](const client::ChatChanged& changed) {
      if (!alive.expired()) joins_.on_chat_changed(changed);
    });
    session_.on_interrupt([this] { end(); });
    session_.channel().listen([this](const json::object& reply) { on_reply(reply); }, [](const absl::Status&) {});
    choose_conversation();
    return session_.run();
  }

 private:
  void choose_conversation() {
    is_chosen_ = false;
    tail_timer_.cancel();
    device_.find(options_.who, [this](absl::StatusOr<ConversationId> found) {
      if (!found.ok()) return session_.finish(found.status());
      const UserId earlier = std::exchange(peer_, UserId());
      if (found->is_group()) return begin(*found);
      peer_ = found->other_than(device_.me().user);
      device_.name_of(peer_, [this](const std::string& name) { names_[peer_] = name; });
      if (!names_.contains(peer_)) names_[peer_] = fold_handle(options_.who);
      if (peer_ != earlier) introduce_peer();
      begin(*found);
    });
  }

  // The device forgets its usernames when it learns of a restore, after which this one may belong to a new account.
  void on_synced() {
    if (!is_chosen_ || began_) return;
    const bool is_stale = is_valid(peer_) && device_.known(options_.who) != peer_;
    is_stale ? choose_conversation() : ask_tail();
  }

  void begin(const ConversationId& conversation) {
    session_.no_timeout();
    conversation_ = conversation;
    screen_.nickname_of = [this](UserId user) { return device_.nickname_of(user); };
    is_chosen_ = true;
    tail_timer_.expires_after(tail_patience);
    tail_timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
      if (!error && !alive.expired()) begin_offline();
    });
    device_.when_synced([this] { device_.reset_unread_mark(conversation_); });
    if (device_.is_synced()) ask_tail();  // else when it is: then all that was missed is here
  }

  // What somebody calls themselves today is asked each time. Mostly it is here before what was said last.
  void introduce_peer() {
    if (peer_ == device_.me().user) return;
    device_.when_online([this] {
      device_.shown_name_of(peer_, [this](const std::string& name) {
        if (!name.empty())
          screen_.show_status(with_nickname(introduced(name, names_[peer_]), device_.nickname_of(peer_)));
      });
    });
  }

  void ask_tail() {
    if (began_) return;
    tail_request_ = device_.transport().call([this](client::Client& client, Now now, client::Outputs& out) {
      return client.history(now, conversation_, Seq(), tail_events, true, out);
    });
  }

  void on_tail(const client::HistoryDone& done) {
    if (absl::IsPermissionDenied(done.status)) return session_.finish(done.status);
    if (began_ || !done.status.ok()) return;                      // the timer begins without
    std::map<std::uint64_t, client::Event> events = not_shown();  // all of them, however far back
    for (const client::Event& event : done.page.events()) events.emplace(event.seq(), event);
    show_tail(events);
    open_input();
    screen_.show_status(absl::StrCat("online as @", device_.me().handle, "; /quit or Ctrl-D ends the chat"));
  }

  void begin_offline() {
    if (began_) return;
    show_tail(not_shown());
    open_input();
    if (device_.client().is_connected()) return screen_.show_status("online; still loading older messages");
    screen_.show_status(absl::StrCat(trouble(), "; your messages are queued and will be sent after reconnecting"));
    said_offline_ = true;
  }

  void show_tail(const std::map<std::uint64_t, client::Event>& by_seq) {
    std::vector<client::Event> events;
    for (const auto& [seq, event] : by_seq) events.push_back(event);
    if (!options_.json) take_edits(events);  // programs are told each event as it was sent
    for (const client::Event& event : events) show(event);
  }

  [[nodiscard]] std::map<std::uint64_t, client::Event> not_shown() const {
    std::map<std::uint64_t, client::Event> events;
    for (const client::Received& received : device_.client().not_shown()) {
      if (received.conversation == conversation_) events.emplace(received.event.seq(), received.event);
    }
    return events;
  }

  void open_input() {
    began_ = true;
    tail_timer_.cancel();
    for (const client::Event& event : std::exchange(early_, {})) show(event);
    if (const std::uint64_t unsent = device_.client().unsent(); unsent > 0) {
      screen_.show_status(absl::StrCat(unsent, " earlier messages are still queued"));
      for (const UnsentTarget& message : unsent_in(device_.client(), conversation_))
        screen_.show_status("queued: " + content_words(message.payload));
    }
    screen_.listen({[this](std::string line) { on_line(std::move(line)); },
                    [this] { pending_edit_.first != 0 ? on_line("/quit") : end(); }, [this] { on_key(); },
                    [this](const std::string& reason) { reject(reason); }});
    if (is_valid(peer_)) device_.watch({peer_});
    if (!conversation_.is_group()) return;
    ask_of_newest();
    ask_members();
  }

  // ------------------------------------------------------------------------------------------------- what is typed

  void on_line(std::string line) {
    if (ending_) return;
    if (pending_edit_.first != 0) {  // later lines keep their order
      if (delayed_lines_.size() >= delayed_lines_max && line != "/quit")
        return reject("too many lines are waiting for an edit");
      return delayed_lines_.push_back(std::move(line));
    }
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (line == "/quit") return end();
    if (line.empty()) return;
    if (!is_utf8(line)) return reject("the message is not UTF-8");
    const bool may_amend = line.starts_with("/edit") || line.starts_with("/delete");
    const auto unsent = may_amend ? unsent_in(device_.client(), conversation_) : std::vector<UnsentTarget>();
    last_.is_own_unsent = !unsent.empty();
    auto said = parse_chat_line(line, last_);
    if (!said.ok()) return reject(said.status().message());
    if (said->hide != 0) return hide(Seq(said->hide));
    if (said->info != 0) return ask({{"receipts", json::object{{"who", who()}, {"seq", said->info}}}});
    if (said->gate) return set_gate(*said->gate);
    if (said->save != 0) return files_.save(who(), said->save);
    if (said->gives_up) return give_up();
    if (!unsent.empty() && said->payload.about().seq() == 0) return amend(unsent.back(), said->payload);
    std::vector<std::string> references;
    if (!said->file.empty()) {
      absl::StatusOr<OfferedFile> file = offer_file(said->file, said->is_unchanged, true);
      if (!file.ok()) return reject(absl::StrCat(said->file, ": ", file.status().message()));
      if (!file->warning.empty() && is_terminal_)
        return reject(file->warning + ". Use /file --unchanged to send it anyway");
      if (!file->warning.empty()) screen_.show_status("warning: " + file->warning);
      references.push_back(std::move(file->reference));
      *said->payload.mutable_files()->add_attachments() = std::move(file->attachment);
      said->payload.mutable_files()->set_caption(said->caption);
    }
    if (said->payload.about().kind() == client::About::EDIT) return edit(std::move(said->payload));
    send(std::move(said->payload), std::move(references));
  }

  // A script learns from the exit code that a line was not sent.
  void reject(absl::string_view reason) {
    screen_.show_status(absl::StrCat("not sent: ", reason));
    if (!is_terminal_) worst_ = absl::InvalidArgumentError(absl::StrCat("a line was not sent: ", reason));
  }

  // The edit must repeat the attachments of its target, which is fetched if this chat has not shown it.
  void edit(client::Payload payload) {
    const std::uint64_t seq = payload.about().seq();
    if (const auto target = own_events_.find(seq); target != own_events_.end()) {
      keep_attachments(target->second, payload);
      return send(std::move(payload), {});
    }
    if (!device_.client().is_connected())
      return reject(absl::StrCat("#", seq, " is not loaded: edit it when you are online"));
    const std::uint64_t request = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.history(now, conversation_, Seq(seq - 1), 1, false, out);
    });
    pending_edit_ = {request, std::move(payload)};
  }

  void on_edit_target(const client::HistoryDone& done) {
    client::Payload payload = std::exchange(pending_edit_, {}).second;
    if (done.page.events_size() == 1) keep_attachments(done.page.events(0), payload);
    done.status.ok() ? send(std::move(payload), {}) : reject(done.status.message());
    for (std::string& line : std::exchange(delayed_lines_, {})) on_line(std::move(line));
  }

  void send(client::Payload payload, std::vector<std::string> references) {
    const std::string words = content_words(payload);
    const client::About about = payload.about();
    const auto ticket = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      client.type(now, conversation_, true, out);
      return client.send_files(now, conversation_, std::move(payload), std::move(references), out);
    });
    if (!ticket.ok()) return reject(ticket.status().message());
    OwnMessage& message = own_.emplace_back();
    message.key = ++last_key_;
    message.conversation = conversation_;
    message.time_ms = net::now().wall.ms;
    message.about = about;
    message.text = words;
    by_ticket_[*ticket] = message.key;
    // "…" says that it is kept: so only when it is on the disk.
    device_.transport().when_persisted([this, key = message.key] {
      const OwnMessage* kept = own(key);
      if (kept == nullptr) return;
      name_day(kept->time_ms);
      screen_.show_own(*kept, device_.me().handle);
    });
    if (own_.size() > own_max) own_.pop_front();
  }

  // If the message has left, the change appears like one from another device once the server has accepted it.
  void amend(const UnsentTarget& target, const client::Payload& change) {
    const OutboxSeq unsent = target.number;
    const auto ticket = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.amend(now, conversation_, unsent, change, out);
    });
    if (!ticket.ok()) return reject(ticket.status().message());
    if (*ticket != unsent)
      return screen_.show_status("the message may have been delivered already: your change will follow it");
    if (change.about().kind() != client::About::EDIT) {
      withdrawn_[unsent] = content_words(target.payload);  // on_refused() reports it once it is on disk.
      return;
    }
    const std::string text = content_words(device_.client().unsent_payload(conversation_, unsent));
    if (const auto key = by_ticket_.find(unsent); key != by_ticket_.end() && own(key->second) != nullptr)
      own(key->second)->text = text;
    device_.transport().when_persisted([this, text] { screen_.show_status("changed before sending: " + text); });
  }

  // The last message here whose files are not all at the server.
  void give_up() {
    OutboxSeq last;
    for (const client::FileWanted& file : device_.client().files_to_bring()) {
      if (file.conversation == conversation_) last = file.outbox_seq;
    }
    if (last == OutboxSeq()) return screen_.show_status("there is no upload to cancel in this chat");
    (void)device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.give_up(now, conversation_, last, out);
    });
  }

  void on_upload(const UploadProgress& progress) {
    if (progress.conversation != conversation_) return;
    if (!progress.trouble.empty()) {
      if (std::exchange(upload_trouble_, progress.trouble) == progress.trouble) return;
      return screen_.show_status(absl::StrCat(progress.name, " is waiting to upload: ", progress.trouble,
                                              "; retrying (type /cancel to cancel the upload)"));
    }
    if (ending_ && !is_terminal_) session_.progress();
    const auto key = by_ticket_.find(progress.outbox_seq);
    OwnMessage* message = key == by_ticket_.end() ? nullptr : own(key->second);
    if (message == nullptr || progress.of_bytes == 0) return;
    const std::string upload = absl::StrCat(progress.done_bytes * 100 / progress.of_bytes, " %");
    if (std::exchange(message->upload, upload) != upload && is_terminal_) {
      screen_.update_own(*message, device_.me().handle);
    }
  }

  static constexpr std::uint64_t hide_id = 2;  // of its request; all others have 1
  void hide(Seq seq) {
    session_.channel().request(
        {{"id", hide_id}, {"hide", json::object{{"shown_in", conversation_.hex()}, {"seq", seq.value()}}}});
  }

  void set_gate(client::Gate gate) {
    if (!is_valid(peer_))
      return screen_.show_status("a group cannot be blocked: run `chasqui group leave` to leave it");
    const char* word = gate == client::BLOCKED ? "blocked" : gate == client::OPEN ? "open" : "request";
    ask({{"gate", json::object{{"who", who()}, {"gate", word}}}});
  }

  // As a command of its own would ask it.
  void ask(json::object request) {
    if (!device_.client().is_connected()) return screen_.show_status(absl::StrCat("request failed: ", trouble()));
    request["id"] = 1;
    session_.channel().request(std::move(request));
  }

  void on_reply(const json::object& reply) {
    if (id_of(reply) == 0) return;  // the device has ended, which is heard otherwise
    if (const absl::Status status = error_of(reply); !status.ok()) {
      screen_.show_status(
          absl::StrCat(id_of(reply) == hide_id ? "not hidden: " : "request failed: ", status.message()));
    } else if (const json::object* hidden = object_at(reply, "hidden")) {
      screen_.show_status(absl::StrCat("#", number_at(*hidden, "seq"), " is hidden from you from now on"));
    } else if (const json::object* gate = object_at(reply, "gate")) {
      screen_.show_status(absl::StrCat("@", gate_words(*gate)));
    } else if (const json::object* receipts = object_at(reply, "receipts")) {
      const std::string words = receipts_words(*receipts);
      const std::uint64_t seq = number_at(*receipts, "seq");
      screen_.show_status(words.empty() ? absl::StrCat("nobody else sees #", seq)
                                        : absl::StrCat("#", seq, "\n", absl::StripSuffix(words, "\n")));
    }
  }

  void on_key() {
    device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      client.type(now, conversation_, false, out);
      return 0;
    });
  }

  OwnMessage* own(std::uint64_t key) {
    for (OwnMessage& message : own_) {
      if (message.key == key) return &message;
    }
    return nullptr;
  }

  void raise(OwnMessage& message, State state) {
    if (state <= message.state) return;
    message.state = state;
    screen_.update_own(message, device_.me().handle);
  }

  // ----------------------------------------------------------------------------------------------- what is heard

  void hear(const client::Happening& happening) {
    if (const auto* received = std::get_if<client::Received>(&happening)) return on_received(*received);
    if (const auto* accepted = std::get_if<client::SendAccepted>(&happening)) return on_accepted(*accepted);
    if (const auto* refused = std::get_if<client::SendRefused>(&happening)) return on_refused(*refused);
    if (const auto* marks = std::get_if<client::MarksMoved>(&happening)) return on_marks(*marks);
    if (const auto* counted = std::get_if<client::ReceiptsCounted>(&happening)) return on_counted(counted->counts);
    if (const auto* passive = std::get_if<client::PassiveChanged>(&happening)) {
      if (passive->members.conversation() == conversation_.str()) ask_of_newest();
    }
    if (const auto* receipts = std::get_if<client::ReceiptsDone>(&happening)) return on_receipts(*receipts);
    if (const auto* history = std::get_if<client::HistoryDone>(&happening)) {
      if (tail_request_ != 0 && history->request == tail_request_) on_tail(*history);
      if (pending_edit_.first != 0 && history->request == pending_edit_.first) on_edit_target(*history);
    } else if (std::holds_alternative<client::Ended>(happening)) {
      session_.finish(device_.end());
    } else if (std::holds_alternative<client::Disconnected>(happening)) {
      if (began_ && !std::exchange(said_offline_, true)) {
        screen_.show_status("offline; your messages are queued and will be sent after reconnecting");
      }
    } else if (const auto* presence = std::get_if<client::PresenceHeard>(&happening)) {
      on_presence(presence->presence);
    } else if (const auto* typing = std::get_if<client::TypingHeard>(&happening)) {
      on_typing(*typing);
    } else if (const auto* described = std::get_if<client::GroupDescribed>(&happening)) {
      on_members(*described);
    } else if (std::holds_alternative<client::Synced>(happening)) {
      on_synced();
    } else if (std::holds_alternative<client::Connected>(happening)) {
      if (began_ && std::exchange(said_offline_, false)) screen_.show_status("online");
    }
  }

  void on_rewind(const client::Rewind& rewind) {
    if (rewind.conversation != conversation_) return;
    for (Seq* mark : {&shown_, &delivered_, &read_}) *mark = std::min(*mark, rewind.last);
    const auto is_lost = [&](const client::Event& event) { return Seq(event.seq()) > rewind.last; };
    std::erase_if(waiting_, is_lost);
    std::erase_if(early_, is_lost);
    std::erase_if(own_, [&](const OwnMessage& message) { return Seq(message.seq) > rewind.last; });
    own_events_.erase(own_events_.upper_bound(rewind.last.value()), own_events_.end());
    last_ = {};
  }

  // A watch is said again and again: only what is new is shown.
  void on_presence(const client::Presence& presence) {
    if (!is_valid(peer_) || UserId(presence.user()) != peer_ || peer_ == device_.me().user) return;
    const bool is_known = presence.is_online() || presence.last_seen_ms() != 0;
    if (!is_known || (presence_told_ && presence.is_online() == is_online_)) return;
    presence_told_ = true;
    is_online_ = presence.is_online();
    screen_.show_status(is_online_
                            ? absl::StrCat("@", names_[peer_], " is online")
                            : absl::StrCat("@", names_[peer_], " was last seen ", date_time(presence.last_seen_ms())));
  }

  void on_typing(const client::TypingHeard& typing) {
    if (typing.conversation != conversation_ || typing.user == device_.me().user) return;
    if (typing.partial_text && is_terminal_) {
      if (!began_ || !streams_.update(typing)) return;
      device_.name_of(typing.user,
                      [this, user = typing.user](const std::string& name) { streams_.set_name(user, name); });
      return;
    }
    if (!writers_.begins(typing.user, typing.is_over, net::now().mono)) return;
    device_.name_of(typing.user,
                    [this](const std::string& name) { screen_.show_status(absl::StrCat("@", name, " is writing")); });
  }

  // The members of a group: as many as a session may watch (bounds::watched_max), those of last.
  void ask_members() {
    members_request_ = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.describe_group(now, conversation_, out);
    });
  }

  void on_members(const client::GroupDescribed& described) {
    if (described.request != members_request_ || !described.status.ok()) return;
    std::vector<UserId> others;
    for (const client::GroupMember& member : described.description.members()) {
      if (UserId(member.user()) != device_.me().user) others.emplace_back(member.user());
    }
    device_.watch(others);
    joins_.show(described.description);
  }

  void on_received(const client::Received& received) {
    if (received.conversation != conversation_) {
      if (!began_ || UserId(received.event.sender()) == device_.me().user) return;
      device_.name_of(UserId(received.event.sender()), [this](const std::string& name) {
        screen_.show_status(absl::StrCat("@", name, " wrote to you: run `chasqui inbox` to read the message"));
      });
      return;
    }
    began_ ? show(received.event) : early_.push_back(received.event);
  }

  // In their order, each when the names in it are known.
  void show(const client::Event& event) {
    waiting_.push_back(event);
    show_ready();
  }

  void show_ready() {
    while (!asking_names_ && !waiting_.empty() && knows_names(waiting_.front())) {
      const client::Event event = std::move(waiting_.front());
      waiting_.pop_front();
      show_now(event);
    }
  }

  bool knows_names(const client::Event& event) {
    if (!conversation_.is_group()) return true;
    std::vector<UserId> users = users_in(event.change());
    users.emplace_back(event.sender());
    asking_names_ = true;
    for (const UserId user : users) {
      if (names_.contains(user) || !names_asked_.insert(user).second) continue;
      device_.name_of(user, [this, user](const std::string& name) {
        names_[user] = name;
        show_ready();
      });
    }
    asking_names_ = false;
    return std::all_of(users.begin(), users.end(), [this](UserId user) { return names_.contains(user); });
  }

  void show_now(const client::Event& event) {
    const Seq seq(event.seq());
    if (seq <= shown_) return;
    shown_ = seq;
    const UserId sender(event.sender());
    if (event.withheld() || device_.client().is_hidden(conversation_, seq)) return mark_shown(seq);
    if (event.poll_options() != 0) last_.poll = event.seq();
    if (event.blobs_size() != 0) last_.files = event.seq();
    writers_.has_written(sender);
    if (event.has_change()) {  // nothing that could be answered
      if (began_) ask_members();
    } else if (wire::is_message(event.about())) {
      std::uint64_t& last = sender == device_.me().user ? last_.own : last_.other;
      last = std::max(last, event.seq());
      if (sender == peer_) last_.other = event.seq();
      streams_.on_message(sender, seq);
    }
    if (event.by_moderator() && sender == device_.me().user) {
      name_day(event.time_ms());
      screen_.show_message(conversation_, event, device_.me().handle, names_);
    } else if (sender == device_.me().user) {
      if (!is_pending_own(event)) show_earlier_own(event);
      own_events_[event.seq()] = event;
      if (own_events_.size() > own_max) own_events_.erase(own_events_.begin());
    } else {
      name_day(event.time_ms());
      const auto name = names_.find(sender);
      screen_.show_message(conversation_, event,
                           name == names_.end() ? absl::StrCat("#", sender.value()) : name->second, names_);
    }
    if (!screen_.flush()) return on_screen_lost();
    mark_shown(seq);
  }

  void name_day(std::int64_t time_ms) {
    if (const std::string day = days_.turns_to(time_ms); !day.empty()) screen_.show_day(day);
  }

  // A reader that left (`| head -1`) is no error: nothing more counts as shown, and a script's lines are sent all the
  // same.
  void on_screen_lost() {
    pollfd screen{STDOUT_FILENO, 0, 0};
    const bool has_left = ::poll(&screen, 1, 0) == 1 && (screen.revents & POLLERR) != 0;
    if (!has_left) return session_.finish(absl::DataLossError("cannot write to the terminal or stdout"));
    if (::isatty(STDIN_FILENO) == 1) session_.finish(absl::OkStatus());
  }

  void mark_shown(Seq seq) {
    device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      client.mark_read(now, conversation_, seq, out);
      client.mark_shown(now, conversation_, seq, out);
      return 0;
    });
  }

  // Written in this chat, so it is on the screen: its answer is here, or on its way.
  bool is_pending_own(const client::Event& event) const {
    if (event.device() != device_.me().device.value()) return false;
    client::Payload payload;
    if (!payload.ParseFromString(event.payload())) return false;
    for (const OwnMessage& message : own_) {
      if (message.seq == event.seq()) return true;
      const bool is_same = message.text == content_words(payload) && message.about.kind() == payload.about().kind() &&
                           message.about.seq() == payload.about().seq();
      if (message.seq == 0 && is_same) return true;
    }
    return false;
  }

  // Of an earlier run, another terminal or another device.
  void show_earlier_own(const client::Event& event) {
    OwnMessage& message = own_.emplace_back();
    message.key = ++last_key_;
    message.conversation = conversation_;
    message.seq = event.seq();
    message.time_ms = event.time_ms();
    client::Payload payload;
    const bool is_known = payload.ParseFromString(event.payload()) && event.erased_by() == 0 && !event.expired() &&
                          (payload.has_text() || !content_kind(payload).empty() ||
                           (payload.has_about() && payload.content_case() == client::Payload::CONTENT_NOT_SET));
    if (is_known) message.about = payload.about();
    message.text = is_known ? content_words(payload) : shown_text(event, "\n    ", names_);
    message.state = state_of(event.seq());
    name_day(message.time_ms);
    screen_.show_own(message, device_.me().handle);
    if (own_.size() > own_max) own_.pop_front();
  }

  void on_accepted(const client::SendAccepted& accepted) {
    if (accepted.conversation != conversation_) return;
    auto node = by_ticket_.extract(accepted.outbox_seq);
    OwnMessage* message = node ? own(node.mapped()) : nullptr;
    if (message != nullptr) {
      message->seq = accepted.seq.value();
      if (wire::is_message(message->about))
        last_.own = std::max(last_.own, message->seq);  // Its event may arrive after the next /delete.
      if (accepted.time.ms != 0) message->time_ms = accepted.time.ms;
      raise(*message, std::max(State::Accepted, state_of(message->seq)));
    }
    if (accepted.recipient_is_suspended) screen_.show_status(suspended_recipient_notice);
    end_if_all_sent();
  }

  void on_refused(const client::SendRefused& refused) {
    if (refused.conversation != conversation_) return;
    auto node = by_ticket_.extract(refused.outbox_seq);
    const OwnMessage* message = node ? own(node.mapped()) : nullptr;
    const bool is_given_up = absl::IsCancelled(refused.status);
    if (const auto withdrawn = withdrawn_.extract(refused.outbox_seq)) {
      screen_.show_status("withdrawn: " + withdrawn.mapped());
    } else if (is_given_up) {
      screen_.show_status(absl::StrCat("not sent: ", message == nullptr ? "an earlier message" : message->text));
    } else if (message != nullptr) {
      device_.mark_refusal_reported();
      screen_.show_status(absl::StrCat("refused: ", message->text.substr(0, 40), ": ", refused.status.message()));
    }
    if (!is_given_up) worst_ = refused.status;
    end_if_all_sent();
  }

  void on_marks(const client::MarksMoved& marks) {
    if (marks.conversation == conversation_ && conversation_.is_group()) return ask_of_newest();
    if (marks.conversation != conversation_ || marks.user != peer_) return;
    delivered_ = std::max(delivered_, marks.delivered);
    read_ = std::max(read_, marks.read);
    for (OwnMessage& message : own_) {
      if (message.seq != 0) raise(message, state_of(message.seq));
    }
  }

  // Of a group: marks do not say who saw which message, so the server is asked, about the newest one of one's own.
  void ask_of_newest() {
    for (auto message = own_.rbegin(); message != own_.rend(); ++message) {
      if (message->seq == 0) continue;
      if (message->state != State::Read) ask_receipts(message->seq);
      return;
    }
  }

  void ask_receipts(std::uint64_t seq) {
    if (std::ranges::any_of(asked_, [&](const auto& asked) { return asked.second == seq; })) return;
    // The number is known once the call is over, and the answer comes later.
    const std::uint64_t request = device_.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
      return client.ask_receipts(now, conversation_, Seq(seq), out);
    });
    asked_[request] = seq;
  }

  void on_receipts(const client::ReceiptsDone& done) {
    asked_.erase(done.request);
    if (!conversation_.is_group() || done.receipts.conversation() != conversation_.str()) return;
    wire::TickCounter counter;
    for (const client::MemberReceipt& line : done.receipts.members())
      counter.add(line.is_passive(), line.delivered(), line.read());
    note_counts(done.receipts.seq(), counter.counts().delivered(), counter.counts().read(), counter.counts().of());
  }

  void on_counted(const client::ReceiptCounts& counts) {
    if (counts.conversation() == conversation_.str()) {
      note_counts(counts.seq(), counts.delivered(), counts.read(), counts.of());
    }
  }

  void note_counts(std::uint64_t seq, std::uint64_t delivered, std::uint64_t read, std::uint64_t of) {
    for (OwnMessage& message : own_) {
      if (message.seq != seq) continue;
      const std::string words = counted_words(delivered, read, of);
      if (of == 0 || message.receipts == words) return;
      message.receipts = words;
      if (delivered == of) message.state = std::max(message.state, State::Delivered);
      if (read == of) message.state = State::Read;
      screen_.update_own(message, device_.me().handle);
    }
  }

  [[nodiscard]] State state_of(std::uint64_t seq) const {
    if (seq <= read_.value()) return State::Read;
    return seq <= delivered_.value() ? State::Delivered : State::Accepted;
  }

  // ------------------------------------------------------------------------------------------------------- the end

  // A script's chat ends when its lines are accepted; a person's too, if that takes but a moment and they don't insist.
  void end() {
    const bool insists = std::exchange(ending_, true);
    const bool is_bringing =
        is_terminal_ && device_.client().is_connected() && !device_.client().files_to_bring().empty();
    if ((files_.is_busy() || is_bringing) && !insists) {
      if (is_terminal_) screen_.show_status("a file transfer is still in progress: press Ctrl-D again to quit anyway");
      return;
    }
    if (device_.client().unsent() == 0) return session_.finish(worst_);
    if (!is_terminal_) return session_.progress();
    if (insists || !device_.client().is_connected()) return leave_unsent();
    leave_timer_.expires_after(leave_patience);
    leave_timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
      if (!error && !alive.expired()) leave_unsent();
    });
  }

  void leave_unsent() {
    screen_.show_status(absl::StrCat(
        device_.client().unsent(), " messages are queued and will be sent by the next chasqui command on this device"));
    session_.finish(absl::OkStatus());
  }

  void end_if_all_sent() {
    if (ending_ && device_.client().unsent() == 0 && !files_.is_busy()) session_.finish(worst_);
  }

  [[nodiscard]] std::string trouble() const { return device_.trouble(); }
  // As other commands of this home name the conversation.
  [[nodiscard]] std::string who() const { return conversation_.is_group() ? conversation_.hex() : options_.who; }

  Session& session_;
  Device& device_;
  const Options& options_;
  Screen& screen_;
  bool is_terminal_;
  ChatFiles files_;
  boost::asio::steady_timer tail_timer_;
  boost::asio::steady_timer leave_timer_;
  std::uint64_t tail_request_ = 0;
  std::uint64_t members_request_ = 0;
  UserId peer_;  // of a direct conversation
  ConversationId conversation_;
  bool is_chosen_ = false;  // it is known which conversation
  NamesOfUsers names_;
  std::set<UserId> names_asked_;
  bool asking_names_ = false;
  std::deque<client::Event> waiting_;  // for names
  bool began_ = false;                 // the tail is shown, lines are taken
  bool ending_ = false;
  bool said_offline_ = false;
  std::deque<client::Event> early_;  // received before the tail was
  Seq shown_;
  Seq delivered_;  // of the peer
  Seq read_;
  LastMessages last_;
  bool presence_told_ = false;
  bool is_online_ = false;  // the peer, as told last
  ChatWriters writers_;
  ChatStreams streams_;
  ChatJoins joins_{device_, screen_};
  ChatDays days_{net::now().wall.ms};
  std::uint64_t last_key_ = 0;
  std::deque<OwnMessage> own_;
  std::map<std::uint64_t, client::Event> own_events_;       // by seq; empty unless the message has attachments
  std::pair<std::uint64_t, client::Payload> pending_edit_;  // the request for its target, or 0
  std::vector<std::string> delayed_lines_;
  std::map<OutboxSeq, std::string> withdrawn_;
  std::map<OutboxSeq, std::uint64_t> by_ticket_;  // keys of unanswered messages
  std::map<std::uint64_t, std::uint64_t> asked_;  // messages whose receipts are on their way, by the client's number
  std::string upload_trouble_;                    // told last
  absl::Status worst_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();  // the session's loop turns on when this has ended
};

absl::Status chat(const Options& options) {
  auto session = Session::open(options, Session::Holding::MustHold);
  if (!session.ok()) return session.status();
  if (absl::Status served = (*session)->serve(); !served.ok()) return served;
  const bool is_terminal = !options.json && ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1;
  const auto screen = is_terminal ? open_terminal_screen((*session)->io(), Style::choose(options.color, STDOUT_FILENO),
                                                         TerminalPictures::choose(options.color))
                                  : open_plain_screen((*session)->io(), options.json);
  return Chat(**session, options, *screen, is_terminal).run();
}

}  // namespace

int run_chat(const Options& options) {
  const absl::Status status = chat(options);
  report(status);
  return exit_code(status);
}

}  // namespace chasqui::cli
