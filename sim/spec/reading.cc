#include "sim/spec/reading.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace chasqui::sim::spec {
namespace {

// A group does not filter the edits for each reader. A former member is told of none if the last one came after they
// left.
std::vector<Seq> known_edits(const State& state, const ConversationId& id, Seq seq, UserId reader) {
  std::vector<Seq> edits = state.model.event(id, seq)->edits_at;
  if (id.is_group())
    return edits.empty() || edits.back() <= last_visible(state, id, reader) ? edits : std::vector<Seq>();
  std::erase_if(edits, [&](Seq edit) { return !is_visible(state, id, edit, reader); });
  return edits;
}

// Returns 0 if there is none.
Seq last_event_about(const State& state, const ConversationId& id, Seq target, client::About::Kind kind) {
  for (Seq seq = state.model.head(id); seq > target; seq = Seq(seq.value() - 1)) {
    const Model::Event& event = *state.model.event(id, seq);
    if (event.about == target && event.about_kind == static_cast<std::uint32_t>(kind)) return seq;
  }
  return {};
}

void show_change(const client::GroupChange& change, api::Event& out) {
  const Field* kind = client::GroupChange::descriptor()->FindFieldByNumber(change.what_case());
  out.set_type(api::Event::GROUP_CHANGE);
  out.set_change(kind->name());
  const Message& body = client::GroupChange::GetReflection()->GetMessage(change, kind);
  if (const Field* user = kind->message_type()->FindFieldByName("user"))
    out.add_users()->set_id(body.GetReflection()->GetUInt64(body, user));
  for (const std::uint64_t user : change.has_add() ? change.add().users() : change.create().members()) {
    const auto invitations =
        std::ranges::count(change.add().invited(), user) + std::ranges::count(change.create().invited(), user);
    (invitations == 0 ? out.add_users() : out.mutable_invited()->add_array())->set_id(user);
  }
  if (const std::string title = change.create().title() + change.edit().title(); !title.empty()) out.set_text(title);
  if (change.new_owner() != 0) out.mutable_new_owner()->set_id(change.new_owner());
  if (change.has_remove()) out.set_is_ban(change.remove().ban());
  if (change.has_answer()) out.set_is_admitted(change.answer().admit());
  if (change.has_set_role()) out.set_role(static_cast<api::Role>(change.set_role().role()));
  if (change.has_set_permissions()) describe_permissions(change.set_permissions(), *out.mutable_permissions());
}

std::string decimal_degrees(std::int32_t e7) {
  std::string digits = absl::StrFormat("%s%08d", e7 < 0 ? "-" : "", std::abs(e7));
  return digits.insert(digits.size() - 7, ".");
}

void show_content(const client::Payload& payload, const std::string& files_path, api::Event& out) {
  const std::string text =
      payload.text() + payload.files().caption() + payload.poll().question() + payload.location().name();
  if (!text.empty() || payload.has_location()) out.set_text(text);
  if (payload.has_contact()) out.set_text(payload.contact().name() + " " + payload.contact().phone());
  if (payload.has_location())
    out.set_location("geo:" + decimal_degrees(payload.location().latitude_e7()) + "," +
                     decimal_degrees(payload.location().longitude_e7()));
  if (payload.has_timer()) {
    out.set_type(api::Event::TIMER);
    out.set_timer_s(payload.timer().seconds());
  } else if (payload.about().kind() == client::About::CALL_END) {
    out.set_outcome(absl::AsciiStrToLower(client::CallInfo::Outcome_Name(payload.call().outcome())));
    out.set_duration_s(payload.call().duration_s());
  } else if (payload.has_call()) {
    out.set_type(api::Event::CALL);
    out.set_has_video(payload.call().has_video());
  } else if (payload.has_poll()) {
    *out.mutable_options() = payload.poll().options();
    out.set_choices_max(std::max(payload.poll().choices_max(), 1U));
  }
  *out.mutable_votes() = payload.votes();
  for (const std::uint64_t user : payload.mentions()) out.add_users()->set_id(user);
  if (const client::LinkPreview& preview = payload.link_preview(); payload.has_link_preview()) {
    out.mutable_link_preview()->set_url(preview.url());
    out.mutable_link_preview()->set_title(preview.title());
    if (!preview.description().empty()) out.mutable_link_preview()->set_description(preview.description());
    if (!preview.image().empty()) out.mutable_link_preview()->set_image(absl::Base64Escape(preview.image()));
  }
  for (const client::Attachment& file : payload.files().attachments()) {
    api::Attachment& shown = *out.add_attachments();
    shown.ParsePartialFromString(file.SerializeAsString());  // the field numbers are the same
    shown.set_name(file.name());
    shown.set_url(files_path + hex(file.hash()));
  }
}

}  // namespace

void require_reader(Step& step, const ConversationId& id) {
  step.stop_if(!step.state.model.has_part(id, step.caller_id()), client::PERMISSION_DENIED);
}

const GroupModel& require_member(Step& step, const ConversationId& id) {
  const GroupModel* group = step.state.model.group(id);
  step.stop_if(group == nullptr || !group->is_member(step.caller_id()), client::PERMISSION_DENIED);
  return *group;
}

bool is_member(const State& state, const ConversationId& id, UserId user) {
  return state.model.group(id) != nullptr ? state.model.group(id)->is_member(user) : id.has_direct_member(user);
}

bool is_visible(const State& state, const ConversationId& id, Seq seq, UserId reader) {
  const Model::Event* event = state.model.event(id, seq);
  if (event == nullptr) return false;
  return id.is_group() ? state.model.group(id)->sees(reader, seq)
                       : id.has_direct_member(reader) && (!event->withheld || event->sender == reader);
}

bool is_message(const Model::Event& event) {
  return !event.is_change && event.about_kind <= client::About::REPLY;
}

const Model::Event& require_event(Step& step, const ConversationId& id, std::uint64_t seq) {
  require_reader(step, id);
  step.stop_if(!is_visible(step.state, id, Seq(seq), step.caller_id()) || step.state.model.is_deleted(id, Seq(seq)),
               client::NOT_FOUND);
  return *step.state.model.event(id, Seq(seq));
}

Seq last_visible(const State& state, const ConversationId& id, UserId reader) {
  Seq seq = state.model.head(id);
  while (seq && !is_visible(state, id, seq, reader)) seq = Seq(seq.value() - 1);
  return seq;
}

const client::Payload& payload_of(const State& state, const ConversationId& id, Seq seq) {
  if (state.model.event(id, seq)->erased) return client::Payload::default_instance();
  return state.conversations.at(id).events[seq.value() - 1].payload;
}

const client::Payload& edited_payload(const State& state, const ConversationId& id, Seq seq, UserId reader) {
  const std::vector<Seq> edits = known_edits(state, id, seq, reader);
  return payload_of(state, id, edits.empty() || !is_visible(state, id, edits.back(), reader) ? seq : edits.back());
}

client::Event protocol_event(const State& state, const ConversationId& id, Seq seq, UserId reader) {
  const Model::Event& event = *state.model.event(id, seq);
  const auto& [payload, fixed] = state.conversations.at(id).events[seq.value() - 1];
  client::Event out = fixed;
  out.set_seq(seq.value());
  out.set_withheld(event.withheld && event.sender != reader);
  if (payload.has_about() && (!out.withheld() || event.about_kind == client::About::DELETION))
    *out.mutable_about() = payload.about();
  if (out.withheld()) return out;
  out.set_time_ms(event.time.ms);
  out.set_sender(event.sender.value());
  out.set_device(static_cast<std::uint32_t>(event.device.value()));
  out.set_outbox_seq(event.number.value());
  out.set_messages(event.messages);
  if (event.is_change) return out;

  out.set_expires_ms(event.expires_ms);
  out.set_poll_options(event.poll_options);
  if (payload.has_poll()) out.set_poll_choices_max(std::max(event.poll_choices_max, 1U));
  out.set_by_moderator(event.by_moderator);
  out.set_mentions_everyone(event.mentions_everyone);
  out.set_replied_user(event.replied_user.value());
  const Seq message = event.about_kind == client::About::EDIT ? event.about : seq;
  for (const Seq edit : known_edits(state, id, message, reader)) {
    if (edit < seq) out.set_edited_before(edit.value());
    if (message != seq) continue;
    out.set_edited_by(edit.value());
    out.set_edits(out.edits() + 1);
  }
  // All members get the same edit, so it can name one from a time when the reader was away.
  for (const Seq edit : state.model.event(id, message)->edits_at) {
    if (id.is_group() && edit < seq) out.set_edited_before(edit.value());
  }
  if (event.erased) {
    out.set_erased_by(last_event_about(state, id, message, client::About::DELETION).value());
    if (id.is_group()) out.set_erased_by(std::min(out.erased_by(), last_visible(state, id, reader).value()));
    out.set_expired(out.erased_by() == 0);
    return out;
  }
  out.set_payload(payload.SerializeAsString());
  for (const client::Attachment& file : payload.files().attachments()) {
    if (std::ranges::count(out.blobs(), file.hash()) == 0) out.add_blobs(file.hash());
  }
  return out;
}

api::Event http_event(const State& state, const ConversationId& id, Seq seq, UserId reader, bool shows_edit) {
  const client::Event event = protocol_event(state, id, seq, reader);
  api::Event out;
  out.set_conversation(id.str());
  out.set_is_group(id.is_group());
  out.set_seq(seq.value());
  out.set_time_ms(event.time_ms());
  out.mutable_sender()->set_id(event.sender());
  if (event.withdraws_invitation()) out.set_withdraws_invitation(true);
  if (event.has_change()) {
    show_change(event.change(), out);
    return out;
  }
  out.set_is_edited(event.edits() > 0);
  out.set_is_erased(!event.has_payload());
  if (event.expires_ms() != 0) out.set_expires_ms(event.expires_ms());
  if (event.by_moderator()) out.set_by_moderator(true);
  if (event.mentions_everyone()) out.set_mentions_everyone(true);
  if (event.replied_user() != 0) out.set_replied_user(event.replied_user());
  if (payload_of(state, id, seq).forwards() > 0) out.set_is_forwarded(true);
  if (api::Event::Type type{}; api::Event::Type_Parse(client::About::Kind_Name(event.about().kind()), &type))
    out.set_type(type);
  if (event.has_about())
    out.has_type() ? out.set_target_seq(event.about().seq()) : out.set_reply_to(event.about().seq());
  const Seq content = shows_edit && out.is_edited() && is_visible(state, id, Seq(event.edited_by()), reader)
                          ? Seq(event.edited_by())
                          : seq;
  show_content(payload_of(state, id, content), absl::StrCat("/v1/files/", id.hex(), "/", content.value(), "/"), out);
  return out;
}

void describe_permissions(const client::GroupPermissions& permissions, api::GroupPermissions& out) {
  out.ParsePartialFromString(permissions.SerializeAsString());  // the field numbers are the same
}

std::vector<std::uint64_t> visible_pins(const State& state, const ConversationId& id, UserId reader) {
  std::vector<std::uint64_t> pins;
  if (state.model.conversation(id) == nullptr) return pins;
  for (const Seq pin : state.model.conversation(id)->pins) {
    if (is_visible(state, id, id.is_group() ? pin : last_event_about(state, id, pin, client::About::PIN), reader))
      pins.push_back(pin.value());
  }
  return pins;
}

client::Gate gate_of(const State& state, const Account& user, const ConversationId& id) {
  if (id.is_group() || id.is_with_oneself()) return client::OPEN;
  const Model::Conversation* chat = state.model.conversation(id);
  const bool is_open = chat != nullptr && chat->gates.contains(user.id) && chat->gates.at(user.id).is_open();
  return is_open ? client::OPEN : user.stance(id.other_than(user.id));
}

UserId inviter_of(const State& state, const Account& user, const ConversationId& id) {
  return state.model.event(id, user.chats.at(id).invited)->sender;
}

Model::Marks visible_marks(const State& state, const ConversationId& id, UserId member, const Account& reader) {
  if (member == reader.id) return state.model.marks(id, member);
  Model::Marks marks = state.model.marks_told(id, member);
  if (!reader.privacy.read_receipts()) marks.read = Seq();
  for (Seq* mark : {&marks.delivered, &marks.read}) {
    while (id.is_group() && *mark && !is_visible(state, id, *mark, reader.id)) *mark = Seq(mark->value() - 1);
  }
  return marks;
}

}  // namespace chasqui::sim::spec
