// Who may be told what. Over 400 lines because each kind of frame has its rule here.
#include "sim/invariants/i31_theirs.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/digest.h"
#include "core/describe.h"
#include "proto/state.pb.h"

namespace chasqui::sim {
namespace {

using client::ClientFrame;
using client::ServerFrame;

// What a session may still be told by after a user has changed whom they let know that they are there: where all is one
// node the next moment; among several a watch that one of them keeps ends after a minute.
constexpr Time known_after = 3 * second;
constexpr Time known_after_in_cluster = 70 * second;
// What a Lookup tells may be of any moment since it was asked: a request waits for less.
constexpr Time answered_after = 6 * second;

// Of what conversation it asks; of many: none.
std::string conversation_of(const ClientFrame& frame) {
  switch (static_cast<int>(frame.body_case())) {
    case ClientFrame::kSend: return frame.send().conversation();
    case ClientFrame::kAck: return frame.ack().conversation();
    case ClientFrame::kHistory: return frame.history().conversation();
    case ClientFrame::kSearch: return frame.search().conversation();
    case ClientFrame::kDescribeGroup: return frame.describe_group().conversation();
    case ClientFrame::kHide: return frame.hide().conversation();
    case ClientFrame::kAskHidden: return frame.ask_hidden().conversation();
    case ClientFrame::kChangeChat: return frame.change_chat().conversation();
    case ClientFrame::kTyping: return frame.typing().conversation();
    case ClientFrame::kCallSignal: return frame.call_signal().conversation();
    case ClientFrame::kAskReceipts: return frame.ask_receipts().conversation();
    default: return {};
  }
}

// It hangs on the conversation, and not on the moment or on what the request looks like.
bool is_about_the_conversation(client::Code code) {
  return code == client::PERMISSION_DENIED || code == client::NOT_FOUND || code == client::FAILED_PRECONDITION ||
         code == client::OUT_OF_RANGE || code == client::ALREADY_EXISTS;
}

}  // namespace

void Theirs::see(Time at, const Fact& fact) {
  now_ = at;
  if (const auto* taken_frame = fact.get_if<FrameTaken>()) {
    taken(*taken_frame);
  } else if (const auto* left_frame = fact.get_if<FrameLeft>()) {
    left(at, *left_frame);
  } else if (const auto* over = fact.get_if<SessionOver>()) {
    const Session session{over->node, over->session};
    proven_.erase(session);
    open_.erase(open_.lower_bound({session, 0}), open_.lower_bound({{over->node, over->session.next()}, 0}));
    writing_told_.erase(writing_told_.lower_bound({session, {}}),
                        writing_told_.lower_bound({{over->node, over->session.next()}, {}}));
  } else if (fact.is<ClockResumed>()) {
    lease_may_last_until_ = at + lease_;
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    proven_.erase(proven_.lower_bound({crashed->node, SessionId()}),
                  proven_.lower_bound({crashed->node + 1, SessionId()}));
    open_.erase(open_.lower_bound({{crashed->node, SessionId()}, 0}),
                open_.lower_bound({{crashed->node + 1, SessionId()}, 0}));
    writing_told_.erase(writing_told_.lower_bound({{crashed->node, SessionId()}, {}}),
                        writing_told_.lower_bound({{crashed->node + 1, SessionId()}, {}}));
  } else if (const auto* committed = fact.get_if<EntryCommitted>()) {
    follow_log_time(committed->entry);
    for (const LoggedCommand& command : committed->entry.commands) {
      if (const auto* privacy = std::get_if<LoggedPrivacy>(&command)) changed_at_[privacy->user] = at;
      if (const auto* gate = std::get_if<LoggedGate>(&command)) changed_at_[gate->user] = at;
      if (const auto* profile = std::get_if<LoggedProfile>(&command)) profile_changed_at_[profile->user] = at;
      const auto* account = std::get_if<LoggedAccount>(&command);
      if (account != nullptr && account->what == LoggedAccount::What::Delete &&
          !model_.accounts().all().contains(account->user)) {
        deleted_at_.try_emplace(account->user, at);
      }
      if (const auto* logged = std::get_if<LoggedTransaction>(&command)) {
        const UserId user(logged->transaction.account().user());
        if (model_.accounts().departed().contains(user)) deleted_at_.try_emplace(user, at);
      }
      if (const auto* mark = std::get_if<LoggedMark>(&command)) {
        std::vector<Read>& moves = read_[{mark->conversation, mark->user}];
        const Seq read = model_.marks(mark->conversation, mark->user).read;
        if (moves.empty() || read > moves.back().up_to)
          moves.push_back({read, committed->entry.time, committed->entry.shard});
      }
    }
  }
}

void Theirs::taken(const FrameTaken& fact) {
  const ClientFrame& frame = *fact.frame;
  if (frame.has_typing() && !frame.typing().is_over()) {
    if (const auto where = ConversationId::parse(frame.typing().conversation())) {
      writing_said_[{fact.user, *where}].emplace_back(now_, model_.head(*where));
    }
  }
  if (frame.has_ack() || frame.has_typing() || frame.has_ping()) return;
  Asked asked{frame.body_case(),
              {},
              {Seq(), model_.erased()},
              false,
              false,
              {},
              Seq(frame.history().after_seq()),
              frame.history().newest(),
              frame.history().sparse(),
              now_};
  if (const auto conversation = ConversationId::parse(conversation_of(frame))) {
    asked.conversation = *conversation;
    asked.at.head = model_.head(*conversation);
    const GroupModel* group = model_.group(*conversation);
    asked.was_admin = group != nullptr && group->is_admin(fact.user);
  }
  if (frame.has_hello()) {
    const std::string secret_hash(view(blake2b_256(frame.hello().secret())));
    proven_.try_emplace({fact.node, fact.session}, model_.accounts().is_secret_of(fact.user, fact.id, secret_hash));
    asked.secret_hash = secret_hash;
  }
  asked.read_privately = model_.accounts().settings(fact.user).reads_private;
  if (frame.request_id() == 0) return;
  open_.emplace(std::pair{Session{fact.node, fact.session}, frame.request_id()}, std::move(asked));
}

void Theirs::left(Time at, const FrameLeft& fact) {
  const ServerFrame& frame = *fact.frame;
  Reader reader{fact.user, fact.id, {}};
  reader.asked.read_privately = model_.accounts().settings(fact.user).reads_private;
  const auto [first, end] = open_.equal_range({{fact.node, fact.session}, frame.request_id()});
  const bool is_one_of_many = first != end && std::next(first) != end;
  if (is_one_of_many) {
    if (frame.has_error()) return;
    const auto asked = std::find_if(
        first, end, [&](const auto& each) { return fault({fact.user, fact.id, each.second}, frame).empty(); });
    if (asked != end) reader.asked = asked->second;
  } else if (first != end) {
    reader.asked = std::move(first->second);
    open_.erase(first);
  }
  const auto proven = proven_.find({fact.node, fact.session});
  const bool is_for_all = frame.has_error() || frame.has_go_away();
  const bool may_hear = is_for_all || (proven != proven_.end() && proven->second);
  std::string wrong = may_hear ? fault(reader, frame) : "nobody has shown the secret of a device there";
  const bool is_turned_away = reader.asked.kind == ClientFrame::kHello &&
                              frame.error().code() == client::UNAUTHENTICATED && at >= lease_may_last_until_;
  if (is_turned_away && proven != proven_.end() && proven->second && model_.accounts().stands(fact.user, fact.id)) {
    wrong = "this device is logged in, and has shown its secret";
  }
  if (frame.error().details().reason() == client::ErrorDetails::DEVICE_REVOKED &&
      !model_.accounts().is_revoked(fact.user, reader.asked.secret_hash)) {
    wrong = "its token was never revoked, so the device must keep its data";
  }
  if (wrong.empty() && frame.has_typing()) wrong = fault_of_writing({fact.node, fact.session}, frame.typing());
  check(wrong.empty(), at, [&] {
    return absl::StrCat("node ", fact.node, " told user ", fact.user.value(), " ", chasqui::describe(frame), ": ",
                        wrong);
  });
}

std::string Theirs::fault(const Reader& reader, const ServerFrame& frame) {
  switch (static_cast<int>(frame.body_case())) {
    case ServerFrame::kError: return fault(reader, frame.error());
    case ServerFrame::kHello: return fault(reader, frame.hello().sync());
    case ServerFrame::kSync: return fault(reader, frame.sync());
    case ServerFrame::kHistory: return fault(reader, frame.history());
    case ServerFrame::kSearch: return fault(reader, frame.search());
    case ServerFrame::kMarks: return fault(reader, frame.marks());
    case ServerFrame::kGroup: return fault(reader, frame.group());
    case ServerFrame::kHidden: return fault(reader, frame.hidden());
    case ServerFrame::kReceiptsOf: return fault(reader, frame.receipts_of());
    case ServerFrame::kGroupReceipts: return fault(reader, frame.group_receipts());
    case ServerFrame::kPresences: return fault(reader, frame.presences());
    case ServerFrame::kTyping: return fault(reader, frame.typing());
    case ServerFrame::kCallSignal:              // I68 checks it.
    case ServerFrame::kQuiet:                   // I64 checks it.
    case ServerFrame::kSettings:                // I69 checks it.
    case ServerFrame::kSettingsUpdate:          // I69 checks it.
    case ServerFrame::kGroupPreview:            // I65 checks it.
    case ServerFrame::kPartialText: return {};  // I63 checks it.
    case ServerFrame::kHead: return fault_of_head(reader, frame.head().conversation(), Seq(frame.head().seq()));
    case ServerFrame::kPush: {
      const auto conversation = ConversationId::parse(frame.push().conversation());
      if (!conversation) return "there is no such conversation";
      return fault_of_event(model_, *conversation, reader.user, frame.push().event(), {});
    }
    case ServerFrame::kReceipt: {
      const client::Receipt& receipt = frame.receipt();
      const auto conversation = ConversationId::parse(receipt.conversation());
      if (!conversation) return "there is no such conversation";
      return fault_of_marks(reader, *conversation, UserId(receipt.user()), Seq(receipt.delivered_seq()),
                            Seq(receipt.read_seq()));
    }
    case ServerFrame::kAccepted: {  // that it is the right answer is I5's
      const auto conversation = ConversationId::parse(frame.accepted().conversation());
      const Model::Event* event = conversation ? model_.event(*conversation, Seq(frame.accepted().seq())) : nullptr;
      return event != nullptr && event->sender == reader.user ? "" : "that is not this user's message";
    }
    case ServerFrame::kProfile: return fault(reader, frame.profile());
    case ServerFrame::kDevices: return fault(reader, frame.devices());
    // Of the user's own, or of nobody.
    case ServerFrame::kAcked:
    case ServerFrame::kPong:
    case ServerFrame::kSignalSent:
    case ServerFrame::kDeviceRenewed:
    case ServerFrame::kLoggedOut:
    case ServerFrame::kPrivacySet:
    case ServerFrame::kProfileSet:
    case ServerFrame::kGateSet:
    case ServerFrame::kInvitationDeclined:
    case ServerFrame::kDeviceNamed:
    case ServerFrame::kDeviceEnded:
    case ServerFrame::kDeviceAdded:
    case ServerFrame::kGoAway: return {};
    case ServerFrame::BODY_NOT_SET: return "it says nothing";
    // Only a workload of sim/world gets here, because the specification's scenarios have their own server.
    default: return "I31 has no check for this frame: add one to sim/invariants/i31_theirs.cc";
  }
}

// Who has no part in a conversation hears the same words, be there one or not; and of a device only whose its secret
// is.
std::string Theirs::fault(const Reader& reader, const client::Error& error) {
  if (error.device() != 0 && reader.asked.kind != ClientFrame::kHello) return "it names a device unasked";
  const ConversationId& conversation = reader.asked.conversation;
  // Of a Send I15 says it.
  if (conversation == ConversationId() || reader.asked.kind == ClientFrame::kSend || !reader.user) return {};
  if (!is_about_the_conversation(error.code()) || model_.has_part(conversation, reader.user)) return {};
  const std::string heard = absl::StrCat(static_cast<int>(error.code()), " ",
                                         absl::StrReplaceAll(error.message(), {{conversation.hex(), "(it)"}}));
  std::string& first = words_[reader.asked.kind];
  if (first.empty()) first = heard;
  return heard == first ? "" : absl::StrCat("another stranger heard '", first, "'");
}

std::string Theirs::fault_of_head(const Reader& reader, const std::string& bytes, Seq head) const {
  const auto conversation = ConversationId::parse(bytes);
  if (!conversation) return "there is no such conversation";
  if (!head) return {};
  if (!model_.has_part(*conversation, reader.user)) return "this user has no part in that conversation";
  if (head > model_.last_for(*conversation, reader.user)) return "it goes beyond what this user sees";
  return {};
}

std::string Theirs::fault(const Reader& reader, const client::SyncPage& page) const {
  for (const client::IndexEntry& entry : page.entries()) {
    if (std::string wrong = fault_of_head(reader, entry.conversation(), Seq(entry.head())); !wrong.empty())
      return wrong;
  }
  return {};
}

// Whether a response may have been read before the user's last change. A paused node holds it for any time.
bool Theirs::may_precede(const Reader& reader, const std::map<UserId, Time>& changes, UserId user) const {
  const auto changed = changes.find(user);
  if (changed == changes.end()) return false;
  return now_ <= changed->second + answered_after || reader.asked.time.value_or(now_) <= changed->second;
}

std::string Theirs::fault(const Reader& reader, const client::Devices& devices) const {
  if (may_precede(reader, deleted_at_, reader.user)) return {};
  const auto account = model_.accounts().all().find(reader.user);
  if (account == model_.accounts().all().end()) return "there is no such user";
  for (const client::DeviceInfo& one : devices.devices()) {
    const auto device = account->second.devices.find(DeviceId(one.device()));
    const bool is_theirs = device != account->second.devices.end() && device->second.created.ms == one.created_ms();
    if (!is_theirs) return absl::StrCat("device ", one.device(), " is not this user's");
  }
  return {};
}

std::string Theirs::fault(const Reader& reader, const client::HistoryPage& page) const {
  const auto conversation = ConversationId::parse(page.conversation());
  if (!conversation || *conversation != reader.asked.conversation) return "it was asked for another conversation";
  if (!model_.has_part(*conversation, reader.user)) return "this user has no part in that conversation";
  if (Seq(page.head()) > model_.head(*conversation)) return "its head is above what there is";
  Seq last;
  for (const client::Event& event : page.events()) {
    if (Seq(event.seq()) <= last) return "its events do not ascend";
    last = Seq(event.seq());
    const bool is_stand_in = event.withheld() && event.digest().empty() && !reader.asked.sparse;
    std::string wrong = is_stand_in ? fault_of_stand_in(model_, *conversation, reader.user, event, reader.asked.newest)
                                    : fault_of_event(model_, *conversation, reader.user, event, reader.asked.at);
    if (!wrong.empty()) return absl::StrCat("seq ", event.seq(), ": ", wrong);
  }
  if (Seq(page.floor()) > model_.floor(*conversation)) return "its floor is too high";
  for (const std::uint64_t pin : page.pins()) {
    if (!model_.sees(*conversation, reader.user, Seq(pin))) return "it names a pin that is not for this user";
  }
  return left_out(reader, page);
}

// I77 checks which messages match.
std::string Theirs::fault(const Reader& reader, const client::SearchPage& page) const {
  const ConversationId& conversation = reader.asked.conversation;
  if (page.conversation() != conversation.str()) return "it was asked for another conversation";
  if (!model_.has_part(conversation, reader.user)) return "this user has no part in that conversation";
  for (const client::SearchMatch& match : page.matches()) {
    std::string wrong = fault_of_event(model_, conversation, reader.user, match.message(), reader.asked.at);
    if (wrong.empty() && match.has_edit())
      wrong = fault_of_event(model_, conversation, reader.user, match.edit(), reader.asked.at);
    if (!wrong.empty()) return absl::StrCat("seq ", match.message().seq(), ": ", wrong);
  }
  return {};
}

// All that its reader sees between its ends is there, and between it and where it was asked for. Unless they have come
// to the group since, and see more now.
std::string Theirs::left_out(const Reader& reader, const client::HistoryPage& page) const {
  const ConversationId& conversation = reader.asked.conversation;
  const GroupModel* group = model_.group(conversation);
  if (page.events().empty() || (group != nullptr && group->joined(reader.user) > reader.asked.at.head)) return {};
  Seq before = reader.asked.newest ? Seq(page.events(0).seq()) : reader.asked.after;
  const auto misses = [&](Seq next) {
    if (reader.asked.newest && !reader.asked.sparse) before = std::max(before, Seq(page.floor()));  // only anchors
    const Seq due = model_.next_for(conversation, reader.user, before);
    before = next;
    return due && due < next ? absl::StrCat("it leaves out seq ", due.value()) : std::string();
  };
  for (const client::Event& event : page.events()) {
    if (Seq(event.seq()) == before) continue;
    if (std::string wrong = misses(Seq(event.seq())); !wrong.empty()) return wrong;
  }
  const Seq above = Seq(page.head()).next();  // what is there is said since
  if (!reader.asked.newest) return {};
  return misses(reader.asked.after ? std::min(reader.asked.after, above) : above);
}

// A member of the group, or the other of two, when it was asked or since.
bool Theirs::is_there(const Reader& reader, const ConversationId& conversation, UserId user) const {
  if (!conversation.is_group()) return conversation.has_direct_member(user);
  const GroupModel* group = model_.group(conversation);
  const bool is_asked = conversation == reader.asked.conversation;
  const Seq since = is_asked ? reader.asked.at.head : model_.head(conversation);
  return group != nullptr && group->was_member_since(user, since);
}

bool Theirs::reads_privately(const Reader& reader) const {
  return reader.asked.read_privately && model_.accounts().settings(reader.user).reads_private &&
         changed_at_.contains(reader.user) &&
         now_ > changed_at_.at(reader.user) + (cluster_ ? known_after_in_cluster : known_after);
}

std::string Theirs::fault_of_marks(const Reader& reader, const ConversationId& conversation, UserId of, Seq delivered,
                                   Seq read) const {
  if (!model_.has_part(conversation, reader.user)) return "this user has no part in that conversation";
  if (!model_.has_part(conversation, of)) return "it tells of somebody who has no part in it";
  if (of == reader.user) return {};
  const Model::Marks told = model_.marks_told(conversation, of);
  if (delivered > told.delivered || read > told.read) {
    return absl::StrCat("user ", of.value(), " lets no more be known than ", told.delivered.value(), " and ",
                        told.read.value());
  }
  return read && reads_privately(reader) ? "who tells nobody what he reads is told nobody's reading" : "";
}

std::string Theirs::fault_of_counts(const Reader& reader, const std::string& bytes,
                                    const client::ReceiptCounts& counts) const {
  const auto conversation = ConversationId::parse(bytes);
  if (!conversation) return "there is no such conversation";
  const bool is_there = Seq(counts.seq()) <= model_.head(*conversation);
  if (!is_there && counts.delivered() != 0) return "it counts for an event that is not there";
  if (is_there && !model_.sees(*conversation, reader.user, Seq(counts.seq()))) return "it is not for this reader";
  if (counts.read() > counts.delivered() || counts.delivered() > counts.of()) return "it counts more than there are";
  return counts.read() != 0 && reads_privately(reader) ? "it counts readings for who tells nobody of his" : "";
}

std::string Theirs::fault(const Reader& reader, const client::MarksPage& page) const {
  for (const client::Receipt& receipt : page.receipts()) {
    const auto conversation = ConversationId::parse(receipt.conversation());
    if (!conversation) return "there is no such conversation";
    std::string wrong = fault_of_marks(reader, *conversation, UserId(receipt.user()), Seq(receipt.delivered_seq()),
                                       Seq(receipt.read_seq()));
    if (!wrong.empty()) return wrong;
  }
  for (const client::ReceiptCounts& counts : page.counts()) {
    if (std::string wrong = fault_of_counts(reader, counts.conversation(), counts); !wrong.empty()) return wrong;
  }
  return {};
}

std::string Theirs::fault(const Reader& reader, const client::GroupReceipts& receipts) const {
  const auto conversation = ConversationId::parse(receipts.conversation());
  if (!conversation) return "there is no such conversation";
  for (const client::MemberMarks& marks : receipts.members()) {
    std::string wrong =
        fault_of_marks(reader, *conversation, UserId(marks.user()), Seq(marks.delivered_seq()), Seq(marks.read_seq()));
    if (!wrong.empty()) return wrong;
  }
  for (const client::ReceiptCounts& counts : receipts.counts()) {
    if (std::string wrong = fault_of_counts(reader, receipts.conversation(), counts); !wrong.empty()) return wrong;
  }
  return {};
}

// Its members know how it stands; who was thrown out, who wants to come in and by which links, its admins alone.
std::string Theirs::fault(const Reader& reader, const client::GroupDescription& group) const {
  const auto conversation = ConversationId::parse(group.conversation());
  if (!conversation || *conversation != reader.asked.conversation) return "it was asked for another group";
  if (!is_there(reader, *conversation, reader.user)) return "this user is no member of that group";
  const GroupModel* known = model_.group(*conversation);
  const bool is_admin = reader.asked.was_admin || known->is_admin(reader.user);
  const bool has_more = !group.banned().empty() || !group.links().empty() || !group.requests().empty() ||
                        !group.invited().empty() || !group.invitations().empty() || !group.former().empty();
  if (has_more && !is_admin) return "it tells a member what is for admins alone";
  for (const client::GroupMember& member : group.members()) {
    const UserId user(member.user());
    if (!is_there(reader, *conversation, user)) return absl::StrCat("user ", user.value(), " is no member");
    const bool is_own = user == reader.user;
    if (!is_admin && !is_own && !member.intervals().empty()) return "it tells a member when another one was there";
    std::string wrong =
        fault_of_marks(reader, *conversation, user, Seq(member.delivered_seq()), Seq(member.read_seq()));
    if (!wrong.empty()) return wrong;
  }
  const bool is_as_asked = reader.asked.at.head == model_.head(*conversation);  // nothing has been said there since
  const std::string other = is_as_asked ? known->difference(group) : std::string();
  return other.empty() ? "" : absl::StrCat("it is wrong about ", other);
}

// When that user had read up to there, by the log; 0: has not.
std::int64_t Theirs::read_ms(const ConversationId& conversation, UserId user, Seq seq) const {
  const auto moves = read_.find({conversation, user});
  if (moves == read_.end()) return 0;
  const auto passing = std::ranges::find_if(moves->second, [seq](const Read& read) { return read.up_to >= seq; });
  return passing == moves->second.end() ? 0 : passing->at.ms;
}

// After a clock correction, a receipt can carry the corrected time although the mark itself has a later date.
void Theirs::follow_log_time(const LoggedEntry& entry) {
  if (entry.time.ms == 0 || std::exchange(log_times_[entry.shard], entry.time) <= entry.time) return;
  for (auto& [reader, moves] : read_) {
    for (Read& read : moves) {
      if (read.shard == entry.shard) read.at = std::min(read.at, entry.time);
    }
  }
}

std::string Theirs::fault(const Reader& reader, const client::HiddenEvents& hidden) const {
  const auto conversation = ConversationId::parse(hidden.conversation());
  if (!conversation || *conversation != reader.asked.conversation) return "it was asked for another conversation";
  const bool all = std::all_of(hidden.ranges().begin(), hidden.ranges().end(), [&](std::uint64_t edge) {
    return model_.is_hidden(reader.user, *conversation, Seq(edge));
  });
  if (hidden.settings().SerializeAsString() !=
      model_.chat_settings(reader.user, *conversation, hidden.hides()).SerializeAsString())
    return "these are not this user's settings of the chat";
  return all ? "" : "this user has not hidden that";
}

std::string Theirs::fault(const Reader& reader, const client::ReceiptsOf& receipts) const {
  const auto conversation = ConversationId::parse(receipts.conversation());
  const Seq seq(receipts.seq());
  if (!conversation || *conversation != reader.asked.conversation) return "it was asked for another conversation";
  // Retention also deletes the fact that a message was withheld.
  const bool is_forgotten = !conversation->is_group() && model_.is_deleted(*conversation, seq);
  if (!model_.sees(*conversation, reader.user, seq) && !is_forgotten) return "that event is not for this user";
  for (const client::MemberReceipt& member : receipts.members()) {
    const UserId user(member.user());
    if (user == reader.user) return "it tells of the reader as of another";
    if (!model_.has_part(*conversation, user)) return absl::StrCat("user ", user.value(), " has no part in it");
    std::string wrong =
        fault_of_marks(reader, *conversation, user, member.delivered() ? seq : Seq(), member.read() ? seq : Seq());
    if (!wrong.empty()) return wrong;
    if ((!member.read() && member.read_ms() != 0) || (!member.delivered() && member.delivered_ms() != 0)) {
      return "it tells when, and not that";
    }
    constexpr std::int64_t rounded_ms = 1'000;
    if (member.read_ms() != 0 && member.read_ms() + rounded_ms <= read_ms(*conversation, user, seq)) {
      return absl::StrCat("user ", user.value(), " has read it later than that");
    }
  }
  return {};
}

// "Who says NOBODY is seen by nobody, and looks like somebody who does not exist"; nor does one who has blocked the
// other, or is blocked by them.
bool Theirs::may_see_presence(UserId reader, UserId of) const {
  const Time after = cluster_ ? known_after_in_cluster : known_after;
  for (const UserId user : {reader, of}) {
    const auto changed = changed_at_.find(user);
    if (changed != changed_at_.end() && now_ <= changed->second + after) return true;
  }
  const AccountsModel& accounts = model_.accounts();
  const bool is_blocked =
      accounts.stance(of, reader) == state::BLOCKED || accounts.stance(reader, of) == state::BLOCKED;
  if (is_blocked && reader != of) return false;
  const client::Audience audience = accounts.settings(of).presence;
  if (audience != client::CONTACTS) return audience == client::EVERYONE;
  return reader == of || has_written_to(of, reader) || accounts.stance(of, reader) == state::ACCEPTED;
}

bool Theirs::has_written_to(UserId user, UserId other) const {
  const Model::Conversation* known = model_.conversation(ConversationId::direct(user, other));
  if (known == nullptr) return false;
  const auto gate = known->gates.find(user);
  return gate != known->gates.end() && gate->second.has_written;
}

// Who knows somebody's id or handle may know the other. Name and picture are as their user has set them, for those whom
// he lets see them; whom he has blocked he does not.
std::string Theirs::fault(const Reader& reader, const client::Profile& profile) const {
  const UserId of(profile.user());
  if (may_precede(reader, deleted_at_, of)) return {};
  const AccountsModel& accounts = model_.accounts();
  const auto account = accounts.all().find(of);
  if (account == accounts.all().end() || account->second.handle != profile.handle()) return "that is another's handle";
  if (may_precede(reader, changed_at_, of) || may_precede(reader, profile_changed_at_, of)) return {};
  const std::uint32_t said = accounts.stance(of, reader.user);
  const client::Audience audience = accounts.settings(of).profile;
  const bool is_for_contacts = audience == client::CONTACTS && said != state::BLOCKED;
  const bool must_show = of == reader.user || (audience == client::EVERYONE && said != state::BLOCKED) ||
                         (is_for_contacts && said == state::ACCEPTED);
  // That he has written there his own shard may hear late.
  const bool may_show = must_show || (is_for_contacts && has_written_to(of, reader.user));
  const bool shows_nothing = profile.name().empty() && profile.picture_hash().empty() && profile.picture().empty();
  if (shows_nothing && !must_show) return {};
  if (!may_show) return absl::StrCat("user ", of.value(), " does not show them name and picture");
  const AccountsModel::Profile& shown = account->second.profile;
  if (profile.name() != shown.name) return absl::StrCat("user ", of.value(), " shows another name");
  const bool is_picture = profile.picture_hash() == hash_of_picture(shown.picture) &&
                          (profile.picture().empty() || profile.picture() == shown.picture);
  return is_picture ? "" : absl::StrCat("user ", of.value(), " shows another picture");
}

std::string Theirs::fault(const Reader& reader, const client::Presences& presences) const {
  for (const client::Presence& presence : presences.presences()) {
    const UserId of(presence.user());
    if (!presence.is_online() && presence.last_seen_ms() == 0) continue;
    if (!may_see_presence(reader.user, of)) return absl::StrCat("user ", of.value(), " does not let them know");
    if (presence.last_seen_ms() % 60'000 != 0) return "it tells to less than a minute when somebody was there";
  }
  return {};
}

// Each word of it is told once at most: who says that they have stopped is not told to write again.
std::string Theirs::fault_of_writing(const Session& session, const client::Typing& typing) {
  const auto conversation = ConversationId::parse(typing.conversation());
  if (typing.is_over() || !conversation) return {};
  const Writer writer{UserId(typing.user()), *conversation};
  return ++writing_told_[{session, writer}] <= writing_said_[writer].size() ? "" : "they have not said so as often";
}

std::string Theirs::fault(const Reader& reader, const client::Typing& typing) const {
  const auto conversation = ConversationId::parse(typing.conversation());
  const UserId of(typing.user());
  if (!conversation) return "it names no conversation";
  // Between nodes it may have been under way since it was said.
  Reader then = reader;
  if (const auto said = writing_said_.find({of, *conversation}); cluster_ && said != writing_said_.end()) {
    const auto first = std::ranges::lower_bound(said->second, std::pair(now_ - known_after_in_cluster, Seq()));
    if (first != said->second.end()) {
      then.asked.conversation = *conversation;
      then.asked.at.head = first->second;
    }
  }
  if (!is_there(then, *conversation, reader.user) || !is_there(then, *conversation, of)) {
    return "not both of them are there";
  }
  return may_see_presence(reader.user, of) ? "" : absl::StrCat("user ", of.value(), " does not let them know");
}

}  // namespace chasqui::sim
