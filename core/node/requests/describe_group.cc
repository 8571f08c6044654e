// How a group stands, for its members; who may come, who may not and who was there, for its admins.
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/node/requests/requests.h"
#include "core/shard/group.h"
#include "core/shard/receipts.h"

namespace chasqui::requests {
namespace {

constexpr char malformed_group[] = "invalid group ID: expected the 16-byte ID of a group";

google::protobuf::RepeatedPtrField<client::MemberInterval> shown(const shard::Intervals& intervals) {
  google::protobuf::RepeatedPtrField<client::MemberInterval> lines;
  for (const state::Interval& interval : intervals) {
    client::MemberInterval& line = *lines.Add();
    line.set_from(interval.from());
    line.set_joined(interval.joined());
    line.set_left(interval.left());
  }
  return lines;
}

}  // namespace

void describe_group(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto conversation = ConversationId::parse(request->frame.describe_group().conversation());
  if (!conversation || !conversation->is_group()) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_group, out);
  }
  RangeRead formers;
  formers.begin = keys::former(shard.id, *conversation, UserId());
  formers.end = keys::former(shard.id, *conversation, UserId(~std::uint64_t{0}));
  formers.rows_max = bounds::former_listed_max;
  node.read_fresh(
      now, shard, request->asker,
      {RangeRead::row(keys::header(shard.id, *conversation)), RangeRead::row(keys::group(shard.id, *conversation)),
       RangeRead::row(keys::group_marks(shard.id, *conversation)), formers},
      [&node, request, id = *conversation, level = shard.machine.level()](Now then, ReadDone& done, Outputs& outputs) {
        const auto header = parsed<state::Header>(done, 0);
        const auto group = parsed<state::Group>(done, 1);
        const state::GroupMarks marks = parsed<state::GroupMarks>(done, 2).value_or(state::GroupMarks());
        const state::Member* asker = group ? shard::find_member(*group, request->user) : nullptr;
        if (!header || asker == nullptr) {
          return node.refuse(then, request->asker, client::PERMISSION_DENIED, not_a_member, outputs);
        }
        client::ServerFrame frame;
        client::GroupDescription& told = *frame.mutable_group();
        told.set_conversation(id.str());
        told.set_title(group->title());
        told.set_description(group->description());
        told.set_picture(group->picture());
        told.set_head(header->head());
        told.set_created_ms(group->created_ms());
        told.set_creator(group->creator());
        told.set_external_id(group->external_id());
        told.set_data(group->data());
        // A confined guest can inherit a group, but cannot manage it, and must not learn of outsiders.
        const bool manages = asker->role() >= client::ADMIN && !request->confined_to;
        const state::GroupPermissions& may = group->permissions();
        told.mutable_permissions()->set_send(static_cast<client::GroupRole>(may.send()));
        told.mutable_permissions()->set_edit(static_cast<client::GroupRole>(may.edit()));
        told.mutable_permissions()->set_add(static_cast<client::GroupRole>(may.add()));
        told.mutable_permissions()->set_history_to_newcomers(may.history_to_newcomers());
        if (level >= levels::organizations)
          told.set_everyone_role(static_cast<client::GroupRole>(may.mention_everyone()));
        for (const state::Member& member : group->members()) {
          client::GroupMember& line = *told.add_members();
          const UserId user(member.user());
          const shard::ToldMarks mark = shard::told_of(shard::marks_of(marks, user), user, *asker);
          line.set_user(member.user());
          line.set_role(static_cast<client::GroupRole>(member.role()));
          line.set_joined_seq(member.intervals(member.intervals_size() - 1).joined());
          line.set_muted_until_ms(member.muted_until_ms());
          line.set_delivered_seq(mark.delivered.value());
          line.set_read_seq(mark.read.value());
          line.set_is_passive(member.is_passive());
          const bool shows_times = manages || user == request->user;
          if (shows_times) *line.mutable_intervals() = shown(member.intervals());
        }
        if (manages) {
          *told.mutable_banned() = group->banned();
          *told.mutable_requests() = group->requests();
          *told.mutable_invited() = group->invited();
          for (const state::GroupInvitation& invitation : group->invitations()) {
            client::GroupInvitation& line = *told.add_invitations();
            line.set_user(invitation.user());
            line.set_by(invitation.by());
            line.set_device(invitation.device());
            line.set_time_ms(invitation.time_ms());
          }
          for (const Row& row : done.results[3].rows) {
            const auto key = keys::parse(row.key);
            state::FormerMember former;
            if (!key || key->kind != keys::Kind::Former || !former.ParseFromString(row.value)) continue;
            client::FormerMember& line = *told.add_former();
            line.set_user(key->user.value());
            *line.mutable_intervals() = shown(former.intervals());
          }
          for (const state::Link& link : group->links()) {
            client::GroupLink& line = *told.add_links();
            line.set_secret_hash(link.secret_hash());
            line.set_asks_approval(link.asks_approval());
            line.set_expires_ms(link.expires_ms());
            line.set_uses(link.uses());
            line.set_uses_max(link.uses_max());
            line.set_by(link.by());
            line.set_device(link.device());
            line.set_time_ms(link.time_ms());
          }
        }
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

}  // namespace chasqui::requests
