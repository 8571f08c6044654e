// Over 400 lines because sends, marks and the feed all change the same conversations.
#include "sim/model/model.h"

#include <algorithm>
#include <utility>

namespace chasqui::sim {
namespace {

// client.proto, IndexEntry: "an event of no kind but NOTHING or REPLY, and no change of a group".
bool is_message(const Model::Event& event) {
  const bool is_said = event.about_kind == client::About::NOTHING || event.about_kind == client::About::REPLY;
  return is_said && !event.is_change;
}

}  // namespace

bool Model::apply(const LoggedEntry& entry) {
  untold_.clear();
  RaftIndex& applied = applied_[entry.shard];
  if (entry.index <= applied) return true;
  const bool in_order = !applied || entry.index == applied.next();  // how a log begins is its own matter
  applied = entry.index;
  level_ = level(entry.shard);
  if (entry.time.ms > 0) {
    Times& times = times_[entry.shard];
    if (level_ >= 15) times.corrected_ms += std::max<std::int64_t>(times.last.ms - entry.time.ms, 0);
    times.last = entry.time;
  }
  go_on(entry);
  return in_order;
}

void Model::go_on(const LoggedEntry& entry) {
  for (const LoggedCommand& command : entry.commands) {
    std::visit([&](const auto& known) { apply(entry, known); }, command);
  }
}

// "Number n is taken only after n-1": what was taken before keeps its first answer, what comes too early writes
// nothing. "Someone who was never a member writes nothing and takes no number"; a command of a member that is refused
// "still takes its number".
void Model::apply(const LoggedEntry& entry, const LoggedSend& send) {
  if (send.key) {
    last_result_ = send_with_key(entry, send);
    return;
  }
  if (!is_admitted(entry, send)) return;
  std::vector<Answer>& answers = answers_[{send.conversation, send.sender, send.device}];
  if (send.number.value() != answers.size() + 1) return;
  answers.push_back(send.conversation.is_group() ? send_to_group(entry, send) : send_direct(entry, send));
}

Model::Answer Model::send_direct(const LoggedEntry& entry, const LoggedSend& send) {
  if (send.recipient) learn(send.conversation, send.conversation.other_than(send.sender), *send.recipient);
  if (send.recipient) learn_status(entry, send);
  Conversation** known = by_id_.find(send.conversation);
  std::uint32_t refusal = refused(known == nullptr ? Conversation() : **known, entry, send, false);
  if (refusal == 0 && lacks_blob(send)) refusal = client::FAILED_PRECONDITION;
  if (refusal != 0) return {static_cast<client::Code>(refusal), Seq(), entry.time};
  const Seq seq = append(entry, send);
  recount_after(send.conversation, seq);
  return {client::OK, seq, entry.time};
}

Seq Model::append(const LoggedEntry& entry, const LoggedSend& send) {
  Conversation& conversation = conversation_at(send.conversation);
  Event event{send.sender,       send.device,           send.number, entry.time,
              send.digest,       send.about_kind,       send.about,  false,
              send.poll_options, send.poll_choices_max, 0,           send.nonce};
  event.expires_ms = expiry(conversation, entry, send);
  about(conversation, send, entry.time);
  event.is_change = send.change.has_value();
  event.change = send.change;
  event.text = send.text;
  event.has_text = send.has_text;
  event.searchable = send.searchable;
  event.by_moderator = send.key && send.key->by_moderator();
  event.sets_timer = send.timer_s.has_value();
  event.mentions = send.mentions;
  if (const GroupModel* named_in = group(send.conversation)) {
    std::erase_if(event.mentions, [named_in](UserId user) { return !named_in->is_member(user); });
    event.mentions_everyone =
        level_ >= 12 && send.mentions_everyone && is_message(event) && named_in->may_mention_everyone(send.sender);
    if (event.mentions_everyone) {
      event.mentions = named_in->who_knew();
      std::erase_if(event.mentions, [named_in](UserId user) { return !named_in->is_member(user); });
    }
  }
  if (level_ >= 13 && send.about_kind == client::About::REPLY && is_message(event) &&
      !is_deleted(conversation, send.about)) {
    const UserId author = conversation.events[send.about.value() - 1].sender;
    const GroupModel* replied_in = group(send.conversation);
    if (author != send.sender && (replied_in == nullptr || replied_in->is_member(author))) {
      event.replied_user = author;
      event.mentions.push_back(author);
    }
  }
  if (level_ >= 3) event.blobs = send.blobs;
  for (const std::string& hash : send.renditions) {
    if (level_ >= 18 && blobs_.contains({send.conversation, hash})) event.blobs.push_back(hash);
  }
  if (!send.conversation.is_group()) event.withheld = is_withheld(conversation, send);
  if (send.timer_s) conversation.timer_s = *send.timer_s;
  event.messages =
      (conversation.events.empty() ? 0 : conversation.events.back().messages) + (is_message(event) ? 1 : 0);
  conversation.events.push_back(std::move(event));
  const Seq seq(conversation.events.size());
  if (!send.conversation.is_group() && !std::exchange(conversation.gates[send.sender].has_written, true)) {
    tell_marks(conversation, send.conversation, send.sender);
  }
  if (send.is_trusted && level_ >= 12 && !send.conversation.is_group() && !send.conversation.is_with_oneself()) {
    const UserId recipient = send.conversation.other_than(send.sender);
    conversation.gates[recipient].trusts = true;
    tell_marks(conversation, send.conversation, recipient);
  }
  // protocol.md: a direct message from a device advances its sender's watermark from the previous event.
  if (level_ >= 14 && !send.conversation.is_group() && !send.key &&
      marks(send.conversation, send.sender).delivered.next() == seq) {
    conversation.events.back().advances_sender = true;
    apply(entry, LoggedMark{send.conversation, send.sender, seq, Seq()});
  }
  owed_[entry.shard].emplace_back(entry.index, Owed{send.conversation, seq});
  return seq;
}

void Model::apply(const LoggedEntry& entry, const LoggedLevel& raised) {
  if (raised.founds_shard && level(entry.shard) < 15) found_shard(entry.shard.shard);
  levels_[entry.shard] = std::max(level(entry.shard), raised.level);
}

// client.proto, Payload.lasts_ms: "it ends so long after the server takes it", from level 2 on.
std::optional<client::GroupChange> Model::change_of(const LoggedEntry& entry, const LoggedSend& send) const {
  std::optional<client::GroupChange> change = send.change;
  if (!change || send.lasts_ms == 0 || level_ < 2) return change;
  const std::int64_t end_ms = entry.time.ms + static_cast<std::int64_t>(send.lasts_ms);
  if (change->has_mute()) change->mutable_mute()->set_until_ms(end_ms);
  if (change->has_create_link()) change->mutable_create_link()->set_expires_ms(end_ms);
  return change;
}

// Who is told nothing takes no number; who was refused takes one all the same.
bool Model::is_admitted(const LoggedEntry& entry, const LoggedSend& send) {
  if (!send.conversation.is_group()) return send.conversation.has_direct_member(send.sender);
  std::vector<Answer>* taken = answers_.find({send.conversation, send.sender, send.device});
  const bool took_numbers = taken != nullptr && !taken->empty();
  const client::GroupChange* change = send.change ? &*send.change : nullptr;
  GroupModel& group = groups_.try_emplace(send.conversation, at_most(8)).first->second;
  if (send.sender == server_user) return level_ >= 12 && send.key && change != nullptr;
  if (level_ >= 12 && send.heirs_checked && send.refused == 0 && change != nullptr && change->has_leave() &&
      group.joined(group.heir_of(send.sender, send.passed_over)) > *send.heirs_checked)
    return false;
  if (!group.may_know(send.conversation, send.sender, took_numbers, entry.time, change)) return false;
  return send.key || took_numbers || send.known >= group.joined(send.sender);  // otherwise it predates the membership
}

Model::Answer Model::send_to_group(const LoggedEntry& entry, const LoggedSend& send) {
  const std::optional<client::GroupChange> said = change_of(entry, send);
  const client::GroupChange* change = said ? &*said : nullptr;
  GroupModel& group = groups_.at(send.conversation);
  std::uint32_t refusal = refused_by_group(group, entry, send);
  if (refusal == 0 && change != nullptr && group.must_be_let_in(send.sender, entry.time, *change)) {
    ask_to_join(entry, send);
    refusal = client::FAILED_PRECONDITION;
  }
  if (refusal != 0) return {static_cast<client::Code>(refusal), Seq(), entry.time};
  const Seq seq = append(entry, send);
  if (change != nullptr) group.apply(level_, send, entry.time, seq, *change);
  recount_after(send.conversation, seq);
  schedule_erasure(entry, send.conversation);
  if (level_ >= 18 && change != nullptr && change->has_delete_group()) audit_deletion(entry, send);
  return {client::OK, seq, entry.time};
}

// client.proto, Timer: "messages sent from here on are erased so long after they were sent"; what is said on one
// message goes with it; what says nothing goes never, nor does a change of a group.
std::int64_t Model::expiry(const Conversation& conversation, const LoggedEntry& entry, const LoggedSend& send) {
  switch (send.about_kind) {
    case client::About::EDIT:
    case client::About::REACTION:
    case client::About::VOTE: return conversation.events[send.about.value() - 1].expires_ms;
    case client::About::DELETION:
    case client::About::PIN:
    case client::About::UNPIN: return 0;
    default: break;
  }
  if (send.change || send.timer_s || conversation.timer_s == 0) return 0;
  return entry.time.ms + std::int64_t{1'000} * conversation.timer_s;
}

// client.proto, About: "about a message that is there, never about an edit, a deletion, a reaction, a vote or a pin";
// an edit "by its sender, within 15 min, at most 64 times"; a deletion "by its sender"; a reply's message "may have
// been erased"; pins "at most 3 of a conversation".
std::uint32_t Model::refused(const Conversation& conversation, const LoggedEntry& entry, const LoggedSend& send,
                             bool is_admin) const {
  if (send.refused != 0) return send.refused;
  if (send.about_kind == client::About::NOTHING) return 0;
  if (send.about_kind > (level_ >= 16 ? client::About::CALL_END : client::About::VOTE)) return client::UNIMPLEMENTED;
  if (!send.about || send.about.value() > conversation.events.size()) return client::NOT_FOUND;
  if (is_deleted(conversation, send.about))
    return send.about_kind == client::About::REPLY ? 0 : std::uint32_t{client::FAILED_PRECONDITION};
  const Event& message = conversation.events[send.about.value() - 1];
  const bool is_message = message.about_kind == client::About::NOTHING || message.about_kind == client::About::REPLY;
  if (!is_message || message.is_change) return client::NOT_FOUND;
  if (message.withheld && message.sender != send.sender) return client::NOT_FOUND;
  if (send.about_kind == client::About::REPLY || send.about_kind >= client::About::CALL_ANSWER) return 0;
  const bool of_own = send.about_kind == client::About::EDIT || send.about_kind == client::About::DELETION;
  const bool is_his = message.sender == send.sender || (is_admin && send.about_kind == client::About::DELETION);
  if (of_own && !is_his) return client::PERMISSION_DENIED;
  const std::uint32_t not_so = client::FAILED_PRECONDITION;
  if (message.erased) return not_so;
  const bool is_pinned =
      std::find(conversation.pins.begin(), conversation.pins.end(), send.about) != conversation.pins.end();
  if (send.about_kind == client::About::PIN) return is_pinned || conversation.pins.size() >= 3 ? not_so : 0;
  if (send.about_kind == client::About::UNPIN) return is_pinned ? 0 : not_so;
  if (send.about_kind == client::About::VOTE) {
    if (message.poll_options == 0) return not_so;
    const bool fits = send.votes <= std::max(message.poll_choices_max, 1U) && send.vote_highest < message.poll_options;
    return send.votes == 0 || fits ? 0 : std::uint32_t{client::INVALID_ARGUMENT};
  }
  if (send.about_kind == client::About::EDIT && message.poll_options != 0 && level_ >= 12) return not_so;
  const bool too_late =
      entry.time.ms > message.time.ms + std::int64_t{15} * 60 * 1'000 || message.edits_at.size() >= 64;
  return send.about_kind == client::About::EDIT && too_late ? not_so : 0;
}

void Model::about(Conversation& conversation, const LoggedSend& send, LogTime now) {
  if (send.about_kind == client::About::DELETION) conversation.events[send.about.value() - 1].has_deletion = true;
  if (send.about_kind == client::About::EDIT) {
    conversation.events[send.about.value() - 1].edits_at.emplace_back(conversation.events.size() + 1);
  }
  if (send.about_kind == client::About::DELETION) erase(conversation, send.about, now);
  if (send.about_kind == client::About::PIN) conversation.pins.push_back(send.about);
  if (send.about_kind == client::About::UNPIN) std::erase(conversation.pins, send.about);
}

void Model::erase(Conversation& conversation, Seq message, LogTime now) {
  for (std::size_t i = 0; i < conversation.events.size(); ++i) {
    Event& event = conversation.events[i];
    const bool is_edit = event.about_kind == client::About::EDIT && event.about == message;
    if (i + 1 != message.value() && !is_edit) continue;
    if (!event.erased) {
      event.erased_as = ++erased_;
      event.erased_at = now;
    }
    event.erased = true;
  }
  std::erase(conversation.pins, message);
}

// "Expiry is a command proposed when due": what is not due by log time is left alone.
void Model::apply(const LoggedEntry& entry, const LoggedDue& due) {
  Conversation** found = by_id_.find(due.conversation);
  if (found == nullptr || !due.seq || due.seq.value() > (*found)->events.size()) return;
  const Event& event = (*found)->events[due.seq.value() - 1];
  const bool is_due = event.expires_ms > 0 && event.expires_ms == due.expires_ms && due.expires_ms <= entry.time.ms;
  if (is_due && !event.erased && event.about_kind != client::About::EDIT) erase(**found, due.seq, entry.time);
}

// "At the conversation's shard delivered and read are cut at the head, a read mark raises delivered", merged by max;
// client.proto, SetPrivacy: "nobody is told what this user reads from now on. Delivered is told all the same".
void Model::apply(const LoggedEntry& /*entry*/, const LoggedMark& mark) {
  if (!has_part(mark.conversation, mark.user)) return;
  Conversation** found = by_id_.find(mark.conversation);
  if (found == nullptr) return;
  const bool is_group = mark.conversation.is_group();
  const Seq head = is_group ? last_for(mark.conversation, mark.user) : this->head(mark.conversation);
  Marks& marks = (*found)->marks[mark.user];
  const Marks before = marks;
  marks.read = std::max(marks.read, std::min(mark.read, head));
  marks.delivered = std::max({marks.delivered, std::min(mark.delivered, head), marks.read});
  if (marks.read > before.read) (*found)->counted_floors[mark.user] = (*found)->floor;
  if (!mark.read_is_private) marks.read_told = std::max(marks.read_told, std::min(mark.read, head));
  const bool has_moved =
      marks.delivered > before.delivered || marks.read > before.read || marks.read_told > before.read_told;
  if (mark.conversation.is_group() || !has_moved) return;
  if (mark.accepts_request && level_ >= 12) (*found)->gates[mark.user].has_written = true;
  if (tells_marks(**found, mark.conversation, mark.user)) (*found)->gates[mark.user].is_held = false;
  tell_marks(**found, mark.conversation, mark.user);
}

// "The cursor is the lowest feed index with a batch outstanding", and a batch is acknowledged "after its effects are
// committed over there": so behind it every member has been told, or what
// they are owed "is parked": a row of the shard's own state, "sent when it answers". Who has left a group since is owed
// all he may know by the row that he left with.
void Model::apply(const LoggedEntry& entry, const LoggedCursor& cursor) {
  auto& owed = owed_[entry.shard];
  while (!owed.empty() && owed.front().first <= cursor.index) {
    const Owed& done = owed.front().second;
    for (const UserId user : audience(done.conversation, done.seq)) {
      const auto parked = parked_.find({entry.shard, user, done.conversation});
      if (parked != parked_.end() && parked->second.head >= done.seq) continue;
      if (knows(user, done.conversation, done.seq)) continue;
      const GroupModel* known = group(done.conversation);
      const Seq left = known == nullptr ? Seq() : known->left_after(user, done.seq);
      const bool is_owed_later =
          left && std::any_of(owed.begin(), owed.end(), [&](const auto& row) {
            return row.first > cursor.index && row.second.conversation == done.conversation && row.second.seq == left;
          });
      if (is_owed_later) continue;
      untold_.push_back({user, done.conversation, done.seq});
    }
    owed.pop_front();
  }
}

void Model::apply(const LoggedEntry& entry, const LoggedParked& parked) {
  Parked& row = parked_[{entry.shard, parked.user, parked.conversation}];
  row.head = std::max(row.head, parked.head);
  row.read = std::max(row.read, parked.read);
}

// A row that holds more than was told is still owed, whole.
void Model::apply(const LoggedEntry& entry, const LoggedUnparked& unparked) {
  const auto it = parked_.find({entry.shard, unparked.user, unparked.conversation});
  if (it == parked_.end() || it->second.head > unparked.head || it->second.read > unparked.read) return;
  if (!knows(unparked.user, unparked.conversation, it->second.head)) {
    untold_.push_back({unparked.user, unparked.conversation, it->second.head});
  }
  parked_.erase(it);
}

std::uint32_t Model::level(const LoggedShard& shard) const {
  const auto known = levels_.find(shard);
  return known == levels_.end() ? 1 : known->second;
}

const Model::Conversation* Model::conversation(const ConversationId& id) const {
  Conversation* const* found = by_id_.find(id);
  return found == nullptr ? nullptr : *found;
}

Seq Model::head(const ConversationId& id) const {
  const Conversation* known = conversation(id);
  return known == nullptr ? Seq() : Seq(known->events.size());
}

const Model::Event* Model::event(const ConversationId& id, Seq seq) const {
  const Conversation* known = conversation(id);
  if (known == nullptr || !seq || seq.value() > known->events.size()) return nullptr;
  return &known->events[seq.value() - 1];
}

const Model::Answer* Model::answer(const ConversationId& id, UserId sender, DeviceId device, OutboxSeq number) const {
  const std::vector<Answer>* all = answers_.find({id, sender, device});
  if (all == nullptr || !number || number.value() > all->size()) return nullptr;
  return &(*all)[number.value() - 1];
}

OutboxSeq Model::taken(const ConversationId& id, UserId sender, DeviceId device) const {
  const std::vector<Answer>* all = answers_.find({id, sender, device});
  return OutboxSeq(all == nullptr ? 0 : all->size());
}

const GroupModel* Model::group(const ConversationId& id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : &found->second;
}

bool Model::has_part(const ConversationId& id, UserId user) const {
  if (!id.is_group()) return id.has_direct_member(user);
  const GroupModel* known = group(id);
  return known != nullptr && known->knew(user);
}

bool Model::sees(const ConversationId& id, UserId user, Seq seq) const {
  if (!id.is_group()) {
    const Event* there = event(id, seq);
    return id.has_direct_member(user) && (there == nullptr || !there->withheld || there->sender == user);
  }
  const GroupModel* known = group(id);
  return known != nullptr && known->sees(user, seq);
}

Seq Model::last_for(const ConversationId& id, UserId user) const {
  const GroupModel* known = group(id);
  if (id.is_group()) return known == nullptr ? head(id) : known->last_seen_by(user, head(id));
  Seq last = head(id);
  while (last && !sees(id, user, last)) last = Seq(last.value() - 1);
  return last;
}

Seq Model::next_for(const ConversationId& id, UserId user, Seq after) const {
  const GroupModel* known = group(id);
  if (known != nullptr) {
    Seq next = known->next_seen_by(user, after, head(id));
    while (is_deleted(id, next)) next = known->next_seen_by(user, next, head(id));
    return next;
  }
  for (Seq next = after.next(); next <= head(id); next = next.next()) {
    if ((id.is_group() || sees(id, user, next)) && !is_deleted(id, next)) return next;
  }
  return Seq();
}

Model::Marks Model::marks(const ConversationId& id, UserId user) const {
  const Conversation* known = conversation(id);
  if (known == nullptr) return {};
  const auto it = known->marks.find(user);
  return it == known->marks.end() ? Marks() : it->second;
}

// client.proto, IndexEntry: "a message is an event of no kind but NOTHING or REPLY, and no change of a group; it is
// unread if it is another's, above the read mark, and came while the user was a member"; decision 14: who wrote 64
// times since has seen it; of mentions the last 256. What is withheld from somebody does not exist for them; a request
// counts as anything else.
Model::Unread Model::unread(const ConversationId& id, UserId user) const {
  const Conversation* known = conversation(id);
  if (known == nullptr || !has_part(id, user)) return {};
  const GroupModel* group = this->group(id);
  Unread unread;
  std::uint64_t own = 0;
  const auto floor = known->counted_floors.find(user);
  const std::uint64_t read =
      std::max(marks(id, user).read.value(), floor == known->counted_floors.end() ? 0 : floor->second);
  for (std::uint64_t seq = known->events.size(); seq > read && own <= at_most(64); --seq) {
    const Event& event = known->events[seq - 1];
    if (!is_message(event) || (group != nullptr && !group->was_member(user, Seq(seq)))) continue;
    if (event.sender == user) {
      ++own;
      continue;
    }
    if (event.withheld) continue;
    ++unread.messages;
    if (std::find(event.mentions.begin(), event.mentions.end(), user) != event.mentions.end()) ++unread.mentions;
  }
  unread.mentions = std::min(unread.mentions, at_most(256));
  return unread;
}

std::uint64_t Model::named(const ConversationId& id, UserId user) const {
  const Conversation* known = conversation(id);
  std::uint64_t times = 0;
  for (std::size_t i = 0; known != nullptr && i < known->events.size(); ++i) {
    const Event& event = known->events[i];
    if (!is_message(event) || event.withheld || event.sender == user) continue;
    if (std::ranges::find(event.mentions, user) != event.mentions.end()) ++times;
  }
  return times;
}

}  // namespace chasqui::sim
