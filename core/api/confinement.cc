#include "core/api/confinement.h"

#include <algorithm>
#include <optional>

#include "core/base/check.h"
#include "core/shard/access.h"
#include "core/shard/direct.h"

namespace chasqui::api::confinement {
namespace {

using client::About;
using client::ClientFrame;
using client::Payload;

// The requests that these handlers make for their caller are decided too, and so are the users that they resolve.
bool is_listed_route(Operation route) {
  using enum Operation;
  constexpr Operation listed[] = {send_message,       send_poll,
                                  list_conversations, get_conversation,
                                  list_messages,      search_messages,
                                  get_message,        edit_message,
                                  delete_message,     set_reaction,
                                  delete_reaction,    count_reactions,
                                  set_vote,           delete_vote,
                                  count_votes,        get_receipts,
                                  accept_chat,        block_user,
                                  unblock_user,       mark_read,
                                  get_chat,           edit_chat,
                                  clear_chat,         delete_chat,
                                  star_message,       unstar_message,
                                  get_group,          join_group,
                                  preview_group,      decline_invitation,
                                  remove_member,      get_me,
                                  get_profile,        log_out,
                                  create_report,      get_push,
                                  set_push,           delete_push,
                                  test_push,          get_do_not_disturb,
                                  set_do_not_disturb, end_do_not_disturb,
                                  set_quiet_hours,    delete_quiet_hours};
  return std::ranges::count(listed, route) > 0;
}

// These concern only the guest's own account, or are served only to a conversation's members.
constexpr ClientFrame::BodyCase private_requests[] = {
    ClientFrame::kPing,        ClientFrame::kSync,        ClientFrame::kHistory,       ClientFrame::kAck,
    ClientFrame::kMarks,       ClientFrame::kAskReceipts, ClientFrame::kDescribeGroup, ClientFrame::kDeclineInvitation,
    ClientFrame::kAskHidden,   ClientFrame::kHide,        ClientFrame::kChangeChat,    ClientFrame::kAttention,
    ClientFrame::kSetPrivacy,  ClientFrame::kGetSettings, ClientFrame::kAskDevices,    ClientFrame::kEndDevice,
    ClientFrame::kRenewDevice, ClientFrame::kLogout,      ClientFrame::kSearch};

constexpr Payload::ContentCase listed_content[] = {Payload::CONTENT_NOT_SET, Payload::kText,    Payload::kSealed,
                                                   Payload::kLocation,       Payload::kContact, Payload::kPoll,
                                                   Payload::kFiles};
constexpr About::Kind listed_kinds[] = {About::NOTHING, About::REPLY, About::EDIT, About::REACTION, About::VOTE};

// A group that the guest created while the application was open is not one that the guest was put into.
Verdict decide_write(const Guest& guest, const std::optional<ConversationId>& id) {
  if (!id || !id->may_have_member(guest.user)) return {};
  if (id->is_group()) return {!id->is_group_of(guest.user)};
  return {true, Tie::Direct, {id->other_than(guest.user)}};
}

Verdict decide_send(const Guest& guest, const client::Send& send) {
  Payload payload;
  if (!payload.ParseFromString(send.payload())) return {};
  const auto id = ConversationId::parse(send.conversation());
  const About::Kind kind = payload.about().kind();
  // A guest can always take a message back, or leave.
  if (kind == About::DELETION && id && id->has_direct_member(guest.user))
    return {true, Tie::Past, {id->other_than(guest.user)}};
  if ((kind == About::DELETION && payload.content_case() == Payload::CONTENT_NOT_SET) || payload.change().has_leave())
    return {id && id->is_group()};
  const bool is_message =
      std::ranges::count(listed_content, payload.content_case()) > 0 && std::ranges::count(listed_kinds, kind) > 0;
  const bool accepts_invitation = payload.change().has_join() && payload.change().join().secret().empty();
  const bool declines_call = payload.has_call() && kind == About::CALL_END;
  return is_message || accepts_invitation || declines_call ? decide_write(guest, id) : Verdict();
}

Verdict decide_request(const Guest& guest, const ClientFrame& frame) {
  if (frame.has_send()) return decide_send(guest, frame.send());
  if (frame.has_typing()) return decide_write(guest, ConversationId::parse(frame.typing().conversation()));
  if (frame.has_lookup()) return {true, Tie::Past, {UserId(frame.lookup().user())}};
  if (frame.has_set_gate()) return {true, Tie::Past, {UserId(frame.set_gate().user())}};
  if (frame.has_watch())
    return {true, Tie::Member, std::vector<UserId>(frame.watch().users().begin(), frame.watch().users().end())};
  if (frame.has_preview_group()) return {frame.preview_group().secret().empty()};
  return {std::ranges::count(private_requests, frame.body_case()) > 0};
}

}  // namespace

Verdict decide(const Guest& guest, const Action& action) {
  CHASQUI_ASSERT(guest.application, "only the user of a confined application is restricted");
  if (const auto* route = std::get_if<Operation>(&action)) return {is_listed_route(*route)};
  if (const auto* upload = std::get_if<Upload>(&action)) return decide_write(guest, upload->conversation);
  return decide_request(guest, *std::get<const ClientFrame*>(action));
}

Tie direct_tie(const Guest& guest, UserId other, const state::Header* header) {
  if (other == guest.application) return Tie::Direct;
  if (other == guest.user) return Tie::Member;
  if (other == server_user) return Tie::Past;
  if (header == nullptr || header->head() == 0) return Tie::None;
  const state::DirectMember& member = *shard::member(header, ConversationId::direct(guest.user, other), other);
  // The gate is trusted if the guest wrote first to a bot or an administrator, who got no request to agree to.
  return member.opened() && !member.trusted() ? Tie::Direct : Tie::Past;
}

bool may_write(const Guest& guest, const Action& action, const state::Header* header) {
  const Verdict verdict = decide(guest, action);
  const auto is_tied = [&](UserId other) { return direct_tie(guest, other, header) >= verdict.needs; };
  return verdict.is_listed && std::ranges::all_of(verdict.users, is_tied);
}

shard::Refused denial() {
  return shard::refused_for(client::ErrorDetails::CONFINED, client::PERMISSION_DENIED,
                            "a guest of a confined application cannot do this: write to the application's bot, or in a "
                            "conversation that you were added to");
}

}  // namespace chasqui::api::confinement
