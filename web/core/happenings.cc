// What the application hears, in the words of web.proto.
#include <string>
#include <variant>
#include <vector>

#include "web/core/boundary.h"

namespace chasqui::web {
namespace {

// One for each alternative of client::Happening: a new one does not compile until it is here.
struct Tell {
  Happening& out;

  template <class Done>
  void answer(const Done& done) {
    out.set_request(done.request);
    if (!done.status.ok()) tell(done.status, *out.mutable_status());
  }
  template <class Message>
  static void name(const Message& from, Sent& to) {
    to.set_conversation(from.conversation.str());
    to.set_outbox_seq(from.outbox_seq.value());
  }

  void operator()(const client::Connected& h) { out.set_connected(static_cast<std::uint32_t>(h.epoch.value())); }
  void operator()(const client::Disconnected&) { out.mutable_disconnected(); }
  void operator()(const client::Synced&) { out.mutable_synced(); }
  void operator()(const client::Received& h) {
    out.mutable_received()->set_conversation(h.conversation.str());
    *out.mutable_received()->mutable_event() = h.event;
  }
  void operator()(const client::NamesAsked& h) {
    NamesAsked& to = *out.mutable_names_asked();
    name(h, *to.mutable_message());
    for (const std::vector<std::string>& place : h.handles) {
      Handles& handles = *to.add_places();
      for (const std::string& handle : place) handles.add_handles(handle);
    }
  }
  void operator()(const client::FileWanted& h) {
    FileWanted& to = *out.mutable_file_wanted();
    to.set_conversation(h.conversation.str());
    to.set_outbox_seq(h.outbox_seq.value());
    to.set_place(h.place);
    to.set_reference(h.reference);
    *to.mutable_attachment() = h.attachment;
  }
  void operator()(const client::SendAccepted& h) {
    SendAccepted& to = *out.mutable_send_accepted();
    to.set_conversation(h.conversation.str());
    to.set_outbox_seq(h.outbox_seq.value());
    to.set_seq(h.seq.value());
    to.set_time_ms(h.time.ms);
    to.set_recipient_is_suspended(h.recipient_is_suspended);
  }
  void operator()(const client::SendRefused& h) {
    name(h, *out.mutable_send_refused());
    out.mutable_send_refused()->set_refusal(h.reason);
    tell(h.status, *out.mutable_status());
  }
  void operator()(const client::MarksMoved& h) {
    client::Receipt& to = *out.mutable_marks_moved();
    to.set_conversation(h.conversation.str());
    to.set_user(h.user.value());
    to.set_delivered_seq(h.delivered.value());
    to.set_read_seq(h.read.value());
  }
  void operator()(const client::ReceiptsCounted& h) { *out.mutable_receipts_counted() = h.counts; }
  void operator()(const client::PassiveChanged& h) { *out.mutable_passive_changed() = h.members; }
  void operator()(const client::UnreadMoved& h) {
    UnreadMoved& to = *out.mutable_unread_moved();
    to.set_conversation(h.conversation.str());
    to.set_unread(h.unread);
    to.set_mentions(h.mentions);
  }
  void operator()(const client::ReceiptsDone& h) { answer(h), *out.mutable_receipts() = h.receipts; }
  void operator()(const client::MarksDone& h) { answer(h), *out.mutable_marks() = h.page; }
  void operator()(const client::LookupDone& h) { answer(h), *out.mutable_profile() = h.profile; }
  void operator()(const client::HistoryDone& h) { answer(h), *out.mutable_history() = h.page; }
  void operator()(const client::GroupDescribed& h) { answer(h), *out.mutable_group() = h.description; }
  void operator()(const client::HiddenMoved& h) { out.set_hidden_moved(h.conversation.str()); }
  void operator()(const client::HiddenSaid& h) { out.set_hidden_said(h.conversation.str()); }
  void operator()(const client::PresenceHeard& h) { *out.mutable_presence() = h.presence; }
  void operator()(const client::TypingHeard& h) {
    if (h.partial_text) {
      client::PartialText& partial = *out.mutable_partial_text();
      partial.set_conversation(h.conversation.str());
      partial.set_user(h.user.value());
      partial.set_after_seq(h.after.value());
      partial.set_text(*h.partial_text);
      partial.set_is_over(h.is_over);
      return;
    }
    client::Typing& to = *out.mutable_typing();
    to.set_conversation(h.conversation.str());
    to.set_user(h.user.value());
    to.set_is_over(h.is_over);
  }
  void operator()(const client::PrivacyDone& h) { answer(h), *out.mutable_privacy() = h.settings; }
  void operator()(const client::ProfileDone& h) { answer(h), *out.mutable_profile_set() = h.profile; }
  // These never occur, because the SDK manages devices through Client::request().
  void operator()(const client::DevicesDone&) {}
  void operator()(const client::DeviceDone&) {}
  void operator()(const client::GateMoved& h) {
    GateMoved& to = *out.mutable_gate_moved();
    to.set_conversation(h.conversation.str());
    to.set_gate(h.gate);
    to.set_is_invitation(h.is_invitation);
  }
  void operator()(const client::GateDone& h) { answer(h), *out.mutable_gate() = h.gate; }
  void operator()(const client::JournalOutdated&) { out.mutable_journal_outdated(); }
  void operator()(const client::Ended& h) {
    out.mutable_ended()->set_reason(h.reason);
    out.mutable_ended()->set_message(h.message);
    out.mutable_ended()->set_is_unknown_device(h.is_unknown_device);
    out.mutable_ended()->set_refusal(h.refusal);
  }
  void operator()(const client::DeviceChanged& h) {
    Credentials& to = *out.mutable_device_changed();
    to.set_user(h.credentials.user.value());
    to.set_device(static_cast<std::uint32_t>(h.credentials.device.value()));
    to.set_secret(h.credentials.secret);
    to.set_handle(h.credentials.handle);
  }
};

}  // namespace

void tell(const client::Happening& happening, Happening& out) {
  std::visit(Tell{out}, happening);
}

void tell(const absl::Status& status, Status& out) {
  out.set_code(static_cast<client::Code>(status.code()));
  out.set_message(std::string(status.message()));
}

}  // namespace chasqui::web
