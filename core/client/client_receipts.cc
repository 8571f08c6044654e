// What is heard of others' marks, of this user's own from other devices, and of what is unread.
#include <algorithm>
#include <utility>

#include "core/client/client_impl.h"

namespace chasqui::client {

bool ClientImpl::on_receipt(const Receipt& receipt, Outputs& out) {
  const std::optional<ConversationId> conversation = ConversationId::parse(receipt.conversation());
  const UserId user(receipt.user());
  if (!conversation || !is_valid(user)) return false;
  const UserId self = identity_.credentials().user;
  if (user == self) {
    if (acks_.on_confirmed(*conversation, Seq(receipt.delivered_seq()), Seq(receipt.read_seq()))) {
      marks_dirty_.insert(*conversation);
    }
    if (Seq(receipt.read_seq()) <= acks_.read(*conversation)) return true;  // our own echo
  }
  if (auto moved = receipts_.merge(*conversation, user, Seq(receipt.delivered_seq()), Seq(receipt.read_seq()))) {
    out.happenings.emplace_back(*moved);
    marks_dirty_.insert(*conversation);
  }
  return true;
}

// What this user has read, on whichever device.
void ClientImpl::on_own_read(const ConversationId& conversation, Seq read, Outputs& out) {
  if (read <= acks_.read(conversation)) return;  // this device has said so itself
  const UserId self = identity_.credentials().user;
  if (auto moved = receipts_.merge(conversation, self, Seq(), read)) out.happenings.emplace_back(*moved);
}

void ClientImpl::note_own_events(const ConversationId& conversation, const HistoryPage& page) {
  for (const Event& event : page.events()) {
    if (UserId(event.sender()) == identity_.credentials().user) {
      receipts_.on_late_event(conversation, Seq(event.seq()));
    }
  }
}

void ClientImpl::count(const ConversationId& conversation, const Event& event, bool is_repeated, Outputs& out) {
  const bool is_own = UserId(event.sender()) == identity_.credentials().user;
  if (auto moved = unread_.on_event(conversation, event, is_own, is_repeated)) out.happenings.emplace_back(*moved);
}

void ClientImpl::on_passive(const PassiveMembers& members, Outputs& out) {
  const auto known = passive_.find(members.conversation());
  if (known == passive_.end() ? members.users().empty() : std::ranges::equal(known->second, members.users())) return;
  passive_[members.conversation()].assign(members.users().begin(), members.users().end());
  if (members.users().empty()) passive_.erase(members.conversation());
  out.happenings.emplace_back(PassiveChanged{members});
}

// A page omits the groups that have no passive members.
void ClientImpl::on_passive(const MarksPage& page, Outputs& out) {
  for (const PassiveMembers& members : page.passive()) on_passive(members, out);
  for (const Receipt& receipt : page.receipts()) {
    if (!passive_.contains(receipt.conversation()) ||
        std::ranges::count(page.passive(), receipt.conversation(), &PassiveMembers::conversation) > 0)
      continue;
    PassiveMembers none;
    none.set_conversation(receipt.conversation());
    on_passive(none, out);
  }
}

void ClientImpl::on_passive(const GroupDescription& group, Outputs& out) {
  PassiveMembers members;
  members.set_conversation(group.conversation());
  for (const GroupMember& member : group.members()) {
    if (member.is_passive()) members.add_users(member.user());
  }
  on_passive(members, out);
}

bool ClientImpl::on_group_receipts(const GroupReceipts& receipts, Outputs& out) {
  if (receipts.counts().empty() && ConversationId::parse(receipts.conversation())) {
    PassiveMembers members;
    members.set_conversation(receipts.conversation());
    *members.mutable_users() = receipts.passive();
    on_passive(members, out);
  }
  for (const MemberMarks& marks : receipts.members()) {
    Receipt receipt;
    receipt.set_conversation(receipts.conversation());
    receipt.set_user(marks.user());
    receipt.set_delivered_seq(marks.delivered_seq());
    receipt.set_read_seq(marks.read_seq());
    if (!on_receipt(receipt, out)) return false;
  }
  for (const ReceiptCounts& counts : receipts.counts()) {
    if (!on_counted(counts, receipts.conversation(), out)) return false;
  }
  return true;
}

bool ClientImpl::on_counted(const ReceiptCounts& counts, const std::string& conversation, Outputs& out) {
  if (!ConversationId::parse(conversation)) return false;
  ReceiptsCounted counted{counts};
  counted.counts.set_conversation(conversation);
  out.happenings.emplace_back(std::move(counted));
  return true;
}

void ClientImpl::add_acks(MonoTime now, bool includes_delayed) {
  if (!is_connected() || inbox_.is_verifying()) return;
  for (Ack& ack : acks_.take(now, includes_delayed, epoch_))
    *frame(requests_.id_alone()).mutable_ack() = std::move(ack);
}

}  // namespace chasqui::client
