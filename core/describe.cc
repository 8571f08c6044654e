#include "core/describe.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace chasqui {
namespace {

std::string short_id(const std::string& conversation) {
  const auto parsed = ConversationId::parse(conversation);
  return parsed ? parsed->hex().substr(8, 8) + ".." + parsed->hex().substr(24) : "malformed";
}

std::string short_hash(const std::string& hash) {
  return absl::BytesToHexString(text(hash)).substr(0, 8);
}

// Only where it is said.
std::string known(std::uint64_t seq) {
  return seq == 0 ? "" : absl::StrCat(" known=", seq);
}

std::string link_lifetime(std::uint32_t link_s) {
  return link_s == 0 ? "" : absl::StrCat(" link_s=", link_s);
}

std::string session(SessionId id) {
  return absl::StrCat(" session=", id.value());
}

template <class Message, class Frame>
std::string frames(const std::string& bytes) {
  Message message;
  if (!message.ParseFromString(bytes)) return absl::StrCat(" malformed bytes=", bytes.size());
  std::string line;
  for (const Frame& frame : message.frames()) absl::StrAppend(&line, " [", describe(frame), "]");
  return line;
}

struct InputLine {
  std::string operator()(const Tick&) const { return "tick"; }
  std::string operator()(const SessionOpened& in) const { return absl::StrCat("opened", session(in.session)); }
  std::string operator()(const SessionFrame& in) const {
    return absl::StrCat("frame", session(in.session), frames<client::ClientMessage, client::ClientFrame>(in.bytes));
  }
  std::string operator()(const SessionWritable& in) const {
    return absl::StrCat("writable", session(in.session), " bytes=", in.bytes);
  }
  std::string operator()(const SessionClosed& in) const { return absl::StrCat("closed", session(in.session)); }
  std::string operator()(const HttpCall& in) const {
    const char* kinds[] = {"create_account", "login", "provision", "change_password", "delete_account"};
    return absl::StrCat("call ", kinds[in.body.index()], " call=", in.call.value());
  }
  std::string operator()(const FileCall& in) const {
    const char* kinds[] = {"upload", "keep", "download"};
    return absl::StrCat("file ", kinds[in.body.index()], " call=", in.call.value(), " user=", in.proof.user.value());
  }
  std::string operator()(const BlobHere& in) const { return absl::StrCat("blob_here ", short_hash(in.hash)); }
  std::string operator()(const BlobsMoved& in) const {
    return absl::StrCat("blobs_moved shard=", in.shard.value(), " blobs=", in.blobs.size());
  }
  std::string operator()(const BlobsHere& in) const { return absl::StrCat("blobs_here shard=", in.shard.value()); }
  std::string operator()(const PasswordHashed& in) const {
    const char* results[] = {"done", "wrong", "overloaded"};
    return absl::StrCat("password ", results[static_cast<int>(in.result)], " call=", in.call.value());
  }
  std::string operator()(const CallAbandoned& in) const { return absl::StrCat("abandoned call=", in.call.value()); }
  std::string operator()(const PeerFrame& in) const {
    return absl::StrCat("peer_frame from=", in.from.value(), " bytes=", in.bytes.size());
  }
  std::string operator()(const PeerReachable& in) const {
    return absl::StrCat("reachable node=", in.node.value(), " level=", in.level);
  }
  std::string operator()(const PeerUnreachable& in) const { return absl::StrCat("unreachable node=", in.node.value()); }
  std::string operator()(const LogAppended& in) const { return absl::StrCat("appended id=", in.id.value()); }
  std::string operator()(const ReadDone& in) const {
    std::size_t rows = 0;
    for (const RangeResult& result : in.results) rows += result.rows.size();
    return absl::StrCat("read_done id=", in.read.value(), " rows=", rows);
  }
  std::string operator()(const LogReadDone& in) const {
    return absl::StrCat("log_read_done shard=", in.request.shard.value(), " entries=", in.request.first.value(), "+",
                        in.entries.size());
  }
  std::string operator()(const StoreFlushed& in) const { return absl::StrCat("flushed shards=", in.shards.size()); }
  std::string operator()(const Pressure& in) const {
    return absl::StrCat("pressure disk=", static_cast<int>(in.disk), " behind=", in.store_behind ? 1 : 0);
  }
  std::string operator()(const Drain&) const { return "drain"; }
  std::string operator()(const StreamRowsRead& in) const {
    return absl::StrCat("stream_rows id=", in.stream.value(), " rows=", in.result.rows.size(),
                        " more=", in.result.more ? 1 : 0);
  }
  std::string operator()(const StreamRowsWritten& in) const {
    return absl::StrCat("stream_written id=", in.stream.value());
  }
  std::string operator()(const StreamIngested& in) const {
    return absl::StrCat("stream_ingested id=", in.stream.value());
  }
  std::string operator()(const OlderRefused& in) const { return absl::StrCat("older_refused level=", in.level); }
  std::string operator()(const ReplaceStoresCall& in) const {
    std::string line = absl::StrCat("replace_stores call=", in.call.value());
    for (const NodeStore& one : in.stores) absl::StrAppend(&line, " node=", one.node.value());
    return line;
  }
  std::string operator()(const RaiseLevelCall& in) const { return absl::StrCat("raise_level call=", in.call.value()); }
  std::string operator()(const ChangeMapCall& in) const { return absl::StrCat("change_map call=", in.call.value()); }
  std::string operator()(const ClusterMapKept& in) const { return absl::StrCat("map_kept version=", in.version); }
  std::string operator()(const VerifyCall&) const { return "verify"; }
  std::string operator()(const ConfirmClockCall&) const { return "confirm_clock"; }
  std::string operator()(const RepairRequested& in) const {
    return absl::StrCat("repair node=", in.replacement.node.value());
  }
  std::string operator()(const DiskChecked& in) const {
    return absl::StrCat("disk_checked damaged=", in.is_store_damaged ? 1 : 0);
  }
  std::string operator()(const TrimLogs&) const { return "trim_logs"; }
  std::string operator()(const InspectCall& in) const { return absl::StrCat("inspect call=", in.call.value()); }
  std::string operator()(const ConfirmLeadership&) const { return "confirm_leadership"; }
  std::string operator()(const ArchiveProgress& in) const {
    return absl::StrCat("archive_progress working=", in.is_working ? 1 : 0, " data=", static_cast<int>(in.data));
  }
  std::string operator()(const ApiCall& in) const {
    return absl::StrCat("api call=", in.call.value(), " operation=", int{in.operation});
  }
  std::string operator()(const ExternalDone& in) const { return absl::StrCat("external_done id=", in.id); }
};

struct OutputLine {
  std::string operator()(const SessionSend& out) const {
    return absl::StrCat("send", session(out.session), frames<client::ServerMessage, client::ServerFrame>(out.bytes));
  }
  std::string operator()(const SessionClose& out) const {
    return absl::StrCat("close", session(out.session), " code=", out.code, " \"", out.reason, "\"");
  }
  std::string operator()(const SessionRead& out) const {
    return absl::StrCat("read", session(out.session), out.on ? " on" : " off");
  }
  std::string operator()(const PasswordWork& out) const {
    return absl::StrCat(out.kind == PasswordWork::Kind::Hash ? "hash" : "verify", " call=", out.call.value());
  }
  std::string operator()(const HttpAnswer& out) const {
    return absl::StrCat("answer call=", out.call.value(), " ", text(name(static_cast<client::Code>(out.code))),
                        " user=", out.user.value(), " device=", out.device.value());
  }
  std::string operator()(const FileAnswer& out) const {
    return absl::StrCat("file_answer call=", out.call.value(), " ", text(name(static_cast<client::Code>(out.code))),
                        " size=", out.size_bytes);
  }
  std::string operator()(const BlobWanted& out) const {
    return absl::StrCat("blob_wanted ", short_hash(out.hash), " size=", out.size_bytes, " at=", out.at.size());
  }
  std::string operator()(const CompareBlobs& out) const {
    return absl::StrCat("compare_blobs shard=", out.shard.value(), out.is_question ? " asked" : "");
  }
  std::string operator()(const BlobFrame& out) const {
    return absl::StrCat("blob_frame from=", out.from.value(), " bytes=", out.bytes.size());
  }
  std::string operator()(const PeerSend& out) const {
    return absl::StrCat("peer_send to=", out.to.value(), " bytes=", out.bytes.size());
  }
  std::string operator()(const LogAppend& out) const {
    std::string line = absl::StrCat("append id=", out.id.value(), " shard=", out.shard.value());
    if (out.erase) absl::StrAppend(&line, " erase");
    if (out.reset) absl::StrAppend(&line, " reset");
    if (out.hard_state) {
      absl::StrAppend(&line, " term=", out.hard_state->term.value(), " vote=", out.hard_state->vote.value());
    }
    if (out.snapshot) absl::StrAppend(&line, " snapshot=", out.snapshot->index.value());
    if (!out.entries.empty()) {
      absl::StrAppend(&line, " entries=", out.first_index.value(), "+", out.entries.size());
    }
    if (out.drop_below) absl::StrAppend(&line, " drop_below=", out.drop_below.value());
    return line;
  }
  std::string operator()(const Read& out) const {
    return absl::StrCat("read id=", out.read.value(), " ranges=", out.ranges.size());
  }
  std::string operator()(const Note& out) const { return describe(out); }
  std::string operator()(const StreamOpen& out) const { return absl::StrCat("stream_open id=", out.stream.value()); }
  std::string operator()(const StreamRead& out) const { return absl::StrCat("stream_read id=", out.stream.value()); }
  std::string operator()(const StreamWrite& out) const {
    return absl::StrCat("stream_write id=", out.stream.value(), " rows=", out.rows.size());
  }
  std::string operator()(const StreamIngest& out) const {
    return absl::StrCat("stream_ingest id=", out.stream.value());
  }
  std::string operator()(const StreamClose& out) const { return absl::StrCat("stream_close id=", out.stream.value()); }
  std::string operator()(const KeepClusterMap& out) const { return absl::StrCat("keep_map version=", out.version); }
  std::string operator()(const MapAnswer& out) const {
    return absl::StrCat("map_answer call=", out.call.value(), " ", text(name(static_cast<client::Code>(out.code))));
  }
  std::string operator()(const FlushStore& /*out*/) const { return "flush_store"; }
  std::string operator()(const LogRead& out) const {
    return absl::StrCat("log_read shard=", out.shard.value(), " entries=", out.first.value(), "..", out.last.value());
  }
  std::string operator()(const CompactLog& /*out*/) const { return "compact_log"; }
  std::string operator()(const CheckDisk&) const { return "check_disk"; }
  std::string operator()(const ApiAnswer& out) const {
    return absl::StrCat("api call=", out.call.value(), " code=", out.code);
  }
  std::string operator()(const ExternalWork& out) const { return absl::StrCat("external_work id=", out.id); }
  std::string operator()(const InspectAnswer& out) const { return absl::StrCat("inspected call=", out.call.value()); }
  std::string operator()(const ArchiveWanted& out) const {
    return absl::StrCat("archive_wanted shard=", out.shard.value());
  }
  std::string operator()(const LogsTrimmed& out) const {
    return absl::StrCat("logs_trimmed complete=", out.is_complete ? 1 : 0);
  }
  std::string operator()(const RefuseOlder& out) const {
    return absl::StrCat("refuse_older level=", out.level, out.at == RefuseOlder::At::Store ? " store" : " links");
  }
};

// The data contains addresses, which must not reach a log.
std::string describe_signal(const client::CallSignal& signal) {
  return absl::StrCat("call_signal ", short_id(signal.conversation()), " call=", signal.call_seq(),
                      " device=", signal.device(), " bytes=", signal.data().size(), signal.is_gone() ? " gone" : "");
}

}  // namespace

std::string describe(const Input& input) {
  return std::visit(InputLine{}, input);
}
std::string describe(const Output& output) {
  return std::visit(OutputLine{}, output);
}

std::string describe(const Note& note) {
  std::string line = absl::StrCat("note ", text(name(note.kind)));
  if (note.shard) absl::StrAppend(&line, " shard=", note.shard.value());
  if (note.session) absl::StrAppend(&line, session(note.session));
  return absl::StrCat(line, " a=", note.a, " b=", note.b);
}

std::string describe(const client::ClientFrame& frame) {
  const std::string id = absl::StrCat("#", frame.request_id(), " ");
  switch (static_cast<int>(frame.body_case())) {
    case client::ClientFrame::kHello:
      return absl::StrCat(id, "hello user=", frame.hello().user(), " device=", frame.hello().device(),
                          " generation=", frame.hello().generation(), " synced=", frame.hello().synced_version());
    case client::ClientFrame::kSend:
      return absl::StrCat(id, "send ", short_id(frame.send().conversation()), " outbox=", frame.send().outbox_seq(),
                          known(frame.send().known_seq()), " bytes=", frame.send().payload().size());
    case client::ClientFrame::kAck:
      return absl::StrCat(id, "ack ", short_id(frame.ack().conversation()), " delivered=", frame.ack().delivered_seq(),
                          " read=", frame.ack().read_seq());
    case client::ClientFrame::kSync:
      return absl::StrCat(id, "sync since=", frame.sync().since_version(), " below=", frame.sync().below_version());
    case client::ClientFrame::kHistory:
      return absl::StrCat(id, "history ", short_id(frame.history().conversation()),
                          " after=", frame.history().after_seq(), " limit=", frame.history().limit());
    case client::ClientFrame::kSearch:  // The terms are private.
      return absl::StrCat(id, "search ", short_id(frame.search().conversation()),
                          " before=", frame.search().before_seq());
    case client::ClientFrame::kHide:
      return absl::StrCat(id, "hide ", short_id(frame.hide().conversation()), " seqs=", frame.hide().first_seq(), "..",
                          frame.hide().last_seq());
    case client::ClientFrame::kAskHidden:
      return absl::StrCat(id, "ask_hidden ", short_id(frame.ask_hidden().conversation()));
    case client::ClientFrame::kTyping:
      return absl::StrCat(id, "typing ", short_id(frame.typing().conversation()),
                          frame.typing().is_over() ? " over" : "");
    case client::ClientFrame::kWatch: return absl::StrCat(id, "watch users=", frame.watch().users_size());
    case client::ClientFrame::kSetPrivacy: return absl::StrCat(id, "set_privacy");
    case client::ClientFrame::kSetProfile:
      return absl::StrCat(id, "set_profile picture=", frame.set_profile().picture().size());
    case client::ClientFrame::kPreviewGroup:
      return absl::StrCat(id, "preview_group ", short_id(frame.preview_group().conversation()));
    case client::ClientFrame::kDeclineInvitation:
      return absl::StrCat(id, "decline_invitation ", short_id(frame.decline_invitation().conversation()));
    case client::ClientFrame::kSetGate:
      return absl::StrCat(id, "set_gate user=", frame.set_gate().user(),
                          " gate=", static_cast<int>(frame.set_gate().gate()));
    case client::ClientFrame::kLookup: return absl::StrCat(id, "lookup");
    case client::ClientFrame::kAskReceipts:
      return absl::StrCat(id, "ask_receipts ", short_id(frame.ask_receipts().conversation()),
                          " seq=", frame.ask_receipts().seq());
    case client::ClientFrame::kMarks: return absl::StrCat(id, "marks of=", frame.marks().conversations_size());
    case client::ClientFrame::kPing: return absl::StrCat(id, "ping");
    case client::ClientFrame::kRenewDevice: return absl::StrCat(id, "renew_device");
    case client::ClientFrame::kLogout: return absl::StrCat(id, "logout");
    case client::ClientFrame::kAddDevice:
      return absl::StrCat(id, "add_device", link_lifetime(frame.add_device().link_s()));
    case client::ClientFrame::kChangeChat:
      return absl::StrCat(id, "change_chat ", short_id(frame.change_chat().conversation()));
    case client::ClientFrame::kCallSignal: return id + describe_signal(frame.call_signal());
    case client::ClientFrame::kAttention:
      return absl::StrCat(id, frame.attention().is_active() ? "active" : "inactive");
    case client::ClientFrame::kAskDevices: return absl::StrCat(id, "ask_devices");
    case client::ClientFrame::kNameDevice: return absl::StrCat(id, "name_device device=", frame.name_device().device());
    case client::ClientFrame::kEndDevice: return absl::StrCat(id, "end_device device=", frame.end_device().device());
    case client::ClientFrame::kDescribeGroup:
      return absl::StrCat(id, "describe_group ", short_id(frame.describe_group().conversation()));
    case client::ClientFrame::BODY_NOT_SET: break;
    default: return id + client::ClientFrame::descriptor()->FindFieldByNumber(frame.body_case())->name();
  }
  return absl::StrCat(id, "unknown");
}

std::string describe(const client::ServerFrame& frame) {
  const std::string id = absl::StrCat("#", frame.request_id(), " ");
  switch (static_cast<int>(frame.body_case())) {
    case client::ServerFrame::kError:
      return absl::StrCat(id, "error ", text(name(frame.error().code())), " next=", frame.error().next_outbox_seq(),
                          known(frame.error().known_seq()), " retry_after_ms=", frame.error().retry_after_ms());
    case client::ServerFrame::kHello:
      return absl::StrCat(id, "hello epoch=", frame.hello().history_epoch(),
                          " entries=", frame.hello().sync().entries_size(), " top=", frame.hello().sync().top_version(),
                          frame.hello().is_link() ? " link" : "");
    case client::ServerFrame::kAccepted:
      return absl::StrCat(id, "accepted ", short_id(frame.accepted().conversation()),
                          " outbox=", frame.accepted().outbox_seq(), " seq=", frame.accepted().seq());
    case client::ServerFrame::kAcked:
      return absl::StrCat(id, "acked ", short_id(frame.acked().conversation()),
                          " delivered=", frame.acked().delivered_seq(), " read=", frame.acked().read_seq());
    case client::ServerFrame::kSync:
      return absl::StrCat(id, "sync entries=", frame.sync().entries_size(), " top=", frame.sync().top_version(),
                          " next=", frame.sync().next_below());
    case client::ServerFrame::kHistory:
      return absl::StrCat(id, "history ", short_id(frame.history().conversation()),
                          " events=", frame.history().events_size(), " head=", frame.history().head());
    case client::ServerFrame::kSearch:
      return absl::StrCat(id, "search matches=", frame.search().matches_size(),
                          " next=", frame.search().next_before_seq());
    case client::ServerFrame::kProfile: return absl::StrCat(id, "profile user=", frame.profile().user());
    case client::ServerFrame::kMarks: return absl::StrCat(id, "marks receipts=", frame.marks().receipts_size());
    case client::ServerFrame::kPong: return absl::StrCat(id, "pong");
    case client::ServerFrame::kDeviceRenewed:
      return absl::StrCat(id, "device_renewed device=", frame.device_renewed().device());
    case client::ServerFrame::kLoggedOut: return absl::StrCat(id, "logged_out");
    case client::ServerFrame::kGroup:
      return absl::StrCat(id, "group ", short_id(frame.group().conversation()),
                          " members=", frame.group().members_size());
    case client::ServerFrame::kPush:
      return absl::StrCat(id, "push ", short_id(frame.push().conversation()), " seq=", frame.push().event().seq(),
                          " from=", frame.push().event().sender());
    case client::ServerFrame::kHead:
      return absl::StrCat(id, "head ", short_id(frame.head().conversation()), " seq=", frame.head().seq(),
                          " messages=", frame.head().messages(), "-", frame.head().messages_read(),
                          frame.head().has_gate() ? absl::StrCat(" gate=", static_cast<int>(frame.head().gate())) : "");
    case client::ServerFrame::kReceipt:
      return absl::StrCat(id, "receipt ", short_id(frame.receipt().conversation()), " user=", frame.receipt().user(),
                          " delivered=", frame.receipt().delivered_seq(), " read=", frame.receipt().read_seq());
    case client::ServerFrame::kGoAway:
      return absl::StrCat(id, "go_away reason=", static_cast<int>(frame.go_away().reason()),
                          " after_ms=", frame.go_away().after_ms());
    case client::ServerFrame::kHidden:
      return absl::StrCat(id, "hidden ", short_id(frame.hidden().conversation()), " hides=", frame.hidden().hides(),
                          " ranges=", frame.hidden().ranges_size() / 2);
    case client::ServerFrame::kTyping:
      return absl::StrCat(id, "typing ", short_id(frame.typing().conversation()), " user=", frame.typing().user(),
                          frame.typing().is_over() ? " over" : "");
    case client::ServerFrame::kCallSignal: return id + describe_signal(frame.call_signal());
    case client::ServerFrame::kSignalSent: return id + "signal_sent";
    case client::ServerFrame::kPartialText:
      return absl::StrCat(id, "partial_text ", short_id(frame.partial_text().conversation()),
                          " user=", frame.partial_text().user(), " bytes=", frame.partial_text().text().size());
    case client::ServerFrame::kPresences:
      return absl::StrCat(id, "presences users=", frame.presences().presences_size());
    case client::ServerFrame::kPrivacySet:
      return absl::StrCat(id, "privacy_set presence=", static_cast<int>(frame.privacy_set().presence()));
    case client::ServerFrame::kProfileSet: return absl::StrCat(id, "profile_set");
    case client::ServerFrame::kDevices: return absl::StrCat(id, "devices ", frame.devices().devices_size());
    case client::ServerFrame::kDeviceAdded:
      return absl::StrCat(id, "device_added device=", frame.device_added().device(),
                          link_lifetime(frame.device_added().link_s()));
    case client::ServerFrame::kDeviceEnded: return absl::StrCat(id, "device_ended");
    case client::ServerFrame::kGroupPreview: return absl::StrCat(id, "group_preview");
    case client::ServerFrame::kInvitationDeclined: return absl::StrCat(id, "invitation_declined");
    case client::ServerFrame::kGateSet:
      return absl::StrCat(id, "gate_set user=", frame.gate_set().user(),
                          " gate=", static_cast<int>(frame.gate_set().gate()),
                          frame.gate_set().in_force() ? "" : " not_yet");
    case client::ServerFrame::kReceiptsOf:
      return absl::StrCat(id, "receipts_of ", short_id(frame.receipts_of().conversation()),
                          " seq=", frame.receipts_of().seq(), " members=", frame.receipts_of().members_size());
    case client::ServerFrame::kGroupReceipts:
      return absl::StrCat(id, "group_receipts ", short_id(frame.group_receipts().conversation()),
                          " members=", frame.group_receipts().members_size(),
                          " counts=", frame.group_receipts().counts_size());
    case client::ServerFrame::BODY_NOT_SET: break;
    default: return id + client::ServerFrame::descriptor()->FindFieldByNumber(frame.body_case())->name();
  }
  return absl::StrCat(id, "unknown");
}

std::string_view name(client::Code code) {
  if (!client::Code_IsValid(code)) return "UNKNOWN";
  return client::Code_Name(code);
}

}  // namespace chasqui
