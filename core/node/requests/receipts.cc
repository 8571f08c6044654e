// How far the members of a conversation are: their marks, and of one message who has got and read it.
#include <utility>

#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/node/requests/requests.h"
#include "core/shard/gates.h"
#include "core/shard/passive_members.h"
#include "core/shard/receipts.h"

namespace chasqui::requests {
namespace {

constexpr char not_seen[] = "the event with that seq is not visible to you";
constexpr char nothing_there[] = "there is no event with that seq in this conversation: see its history";

}  // namespace

void marks(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  struct Asked {
    ConversationId conversation;
    Seq own;
  };
  std::vector<RangeRead> rows;
  std::vector<Asked> all;
  const client::Marks& asked_for = request->frame.marks();
  for (int i = 0; i < asked_for.conversations_size() && all.size() < bounds::marks_asked_max; ++i) {
    const auto conversation = ConversationId::parse(asked_for.conversations(i));
    if (!conversation || !conversation->may_have_member(request->user)) continue;
    all.push_back({*conversation, Seq(i < asked_for.own_seqs_size() ? asked_for.own_seqs(i) : 0)});
    // Two rows of each, so that the answers stand where they are looked for.
    rows.push_back(RangeRead::row(conversation->is_group() ? keys::group(shard.id, *conversation)
                                                           : keys::header(shard.id, *conversation)));
    rows.push_back(RangeRead::row(keys::group_marks(shard.id, *conversation)));
  }
  const auto finish = [&node, request, all](Now then, ReadDone& done, Outputs& outputs) {
    client::ServerFrame frame;
    client::MarksPage& page = *frame.mutable_marks();
    for (std::size_t i = 0; i < all.size() && 2 * i + 1 < done.results.size(); ++i) {
      const ConversationId& conversation = all[i].conversation;
      if (!conversation.is_group()) {
        const auto header = parsed_or_empty<state::Header>(done, 2 * i);
        const UserId users[] = {conversation.lower(), conversation.higher()};
        for (int m = 0; m < header.members_size() && m < 2; ++m) {
          *page.add_receipts() =
              receipt_of(conversation, users[m], shard::told_of(header, conversation, users[m], request->user));
        }
        continue;
      }
      const auto group = parsed_or_empty<state::Group>(done, 2 * i);
      const auto marks = parsed_or_empty<state::GroupMarks>(done, 2 * i + 1);
      const state::Member* reader = shard::find_member(group, request->user);
      if (reader == nullptr) continue;  // as if there were no such group
      if (shard::is_counted(group)) {
        if (!all[i].own || !shard::is_told(*reader, all[i].own)) continue;
        client::ReceiptCounts& counts = *page.add_counts();
        counts = shard::counted_receipts(group, marks, *reader, all[i].own);
        counts.set_conversation(conversation.str());
        continue;
      }
      for (const state::Member& member : group.members()) {
        const UserId user(member.user());
        const shard::ToldMarks told = shard::told_of(shard::marks_of(marks, user), user, *reader);
        if (told.delivered) *page.add_receipts() = receipt_of(conversation, user, told);
      }
      const std::vector<std::uint64_t> passive = shard::passive_users(group);
      if (passive.empty()) continue;
      client::PassiveMembers& listed = *page.add_passive();
      listed.set_conversation(conversation.str());
      listed.mutable_users()->Add(passive.begin(), passive.end());
    }
    node.respond(then, request->asker, std::move(frame), outputs);
  };
  if (rows.empty()) {
    ReadDone none;
    return finish(now, none, out);
  }
  node.read_fresh(now, shard, request->asker, std::move(rows), finish, out);
}

// "Message info". Whoever is no member hears the one sentence, in the same reads, whether there is a group or not.
void receipts_of(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto conversation = ConversationId::parse(request->frame.ask_receipts().conversation());
  if (!conversation || !conversation->may_have_member(request->user)) {
    return node.refuse(now, request->asker, client::PERMISSION_DENIED, not_a_member, out);
  }
  node.read_fresh(
      now, shard, request->asker,
      {RangeRead::row(keys::header(shard.id, *conversation)), RangeRead::row(keys::group(shard.id, *conversation)),
       RangeRead::row(keys::group_marks(shard.id, *conversation)),
       RangeRead::row(keys::event(shard.id, *conversation, Seq(request->frame.ask_receipts().seq())))},
      [&node, request, id = *conversation](Now then, ReadDone& done, Outputs& outputs) {
        const Seq seq(request->frame.ask_receipts().seq());
        const auto header = parsed_or_empty<state::Header>(done, 0);
        const auto group = parsed_or_empty<state::Group>(done, 1);
        const state::Member* reader = id.is_group() ? shard::find_member(group, request->user) : nullptr;
        if (id.is_group() && (reader == nullptr || (seq <= Seq(header.head()) && !shard::is_told(*reader, seq)))) {
          return node.refuse(then, request->asker, client::PERMISSION_DENIED, not_a_member, outputs);
        }
        if (!seq || seq > Seq(header.head())) {
          return node.refuse(then, request->asker, client::NOT_FOUND, nothing_there, outputs);
        }
        if (!id.is_group() && shard::as_seen(parsed_or_empty<client::Event>(done, 3), request->user).withheld()) {
          return node.refuse(then, request->asker, client::PERMISSION_DENIED, not_seen, outputs);
        }
        client::ServerFrame frame;
        client::ReceiptsOf& answer = *frame.mutable_receipts_of();
        answer.set_conversation(id.str());
        answer.set_seq(seq.value());
        const auto lines = reader != nullptr
                               ? shard::receipts_of(group, parsed_or_empty<state::GroupMarks>(done, 2), *reader, seq)
                               : shard::receipts_of(header, id, request->user, seq);
        for (const client::MemberReceipt& line : lines) *answer.add_members() = line;
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

}  // namespace chasqui::requests
