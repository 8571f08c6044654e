#include "web/core/boundary.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/base/seq_ranges.h"
#include "core/client/call_record.h"
#include "core/client/mentions.h"
#include "core/client/refusals.h"

namespace chasqui::web {
namespace {

absl::Status malformed(const char* what) {
  return absl::InvalidArgumentError(what);
}

absl::Status status_of(const Status& status) {
  return {static_cast<absl::StatusCode>(status.code()), status.message()};
}

Stretch stretch_of(const ConversationId& conversation, Seq first, Seq last) {
  Stretch stretch;
  stretch.set_conversation(conversation.str());
  stretch.set_first(first.value());
  stretch.set_last(last.value());
  return stretch;
}

class Run {
 public:
  Run(client::Client& client, const Call& call, client::Outputs& out, Outputs& answer)
      : client_(client), call_(call), out_(out), answer_(answer), now_{{call.mono_ns()}, {call.wall_ms()}} {}

  [[nodiscard]] absl::Status operator()() {
    switch (call_.what_case()) {
      case Call::kStart: return client_.start(now_, out_), absl::OkStatus();
      case Call::kStop: return client_.stop(now_, out_), absl::OkStatus();
      case Call::kConnected:
        client_.set_server({call_.connected().index(), call_.connected().count()});
        return client_.connected(now_, out_), absl::OkStatus();
      case Call::kDisconnected:
        return client_.turned_away(now_, milliseconds(call_.disconnected()), out_), absl::OkStatus();
      case Call::kReceived: return client_.received(now_, call_.received(), out_), absl::OkStatus();
      case Call::kPersisted: return client_.persisted(now_, call_.persisted(), out_), absl::OkStatus();
      case Call::kCheckConnection: return client_.check_connection(now_, out_), absl::OkStatus();
      case Call::kTick: return client_.tick(now_, out_), absl::OkStatus();
      case Call::kSend: return in(call_.send().conversation(), &Run::send);
      case Call::kFileBrought: return in(call_.file_brought().file().conversation(), &Run::file_brought);
      case Call::kGiveUp: return in(call_.give_up().conversation(), &Run::give_up);
      case Call::kName: return in(call_.name().message().conversation(), &Run::name);
      case Call::kHide: return in(call_.hide().conversation(), &Run::hide);
      case Call::kChangeChat: return client_.change_chat(now_, call_.change_chat(), out_);
      case Call::kCall: return client_.call(now_, call_.call(), out_);
      case Call::kWatch: return watch();
      case Call::kType: return in(call_.type().conversation(), &Run::type);
      case Call::kSetPrivacy: return number(client_.set_privacy(now_, call_.set_privacy(), out_));
      case Call::kSetProfile: return number(client_.set_profile(now_, call_.set_profile(), out_));
      case Call::kRequest: return number(client_.request(now_, call_.request(), out_));
      case Call::kTakeNewSecret: return client_.take_new_secret(now_, out_), absl::OkStatus();
      case Call::kSetGate:
        return number(client_.set_gate(now_, UserId(call_.set_gate().user()), call_.set_gate().gate(), out_));
      case Call::kAskReceipts: return in(call_.ask_receipts().conversation(), &Run::ask_receipts);
      case Call::kAskMarks: return in(call_.ask_marks(), &Run::ask_marks);
      case Call::kDrawGroup: return answer_.set_group(client_.draw_group().str()), absl::OkStatus();
      case Call::kDescribeGroup: return in(call_.describe_group(), &Run::describe_group);
      case Call::kMarkRead: return in(call_.mark_read().conversation(), &Run::mark_read);
      case Call::kMarkShown: return in(call_.mark_shown().conversation(), &Run::mark_shown);
      case Call::kLookUp: return look_up();
      case Call::kHistory: return in(call_.history().conversation(), &Run::history);
      case Call::kLogOut: return client_.log_out(now_, out_), absl::OkStatus();
      case Call::kMarkBackfilled: return client_.mark_backfilled(now_, call_.mark_backfilled(), out_), absl::OkStatus();
      case Call::kExtendHistory: return client_.extend_history(now_, call_.extend_history(), out_), absl::OkStatus();
      case Call::kPrefer: return in(call_.prefer(), &Run::prefer);
      case Call::kMarkMissing: return in(call_.mark_missing().conversation(), &Run::mark_missing);
      case Call::kCompacted: return compacted();
      case Call::kNotShown: return not_shown();
      case Call::kState: return state();
      case Call::kQuiet: return *answer_.mutable_quiet() = client_.quiet(), absl::OkStatus();
      case Call::kSettings: return *answer_.mutable_settings() = client_.settings(), absl::OkStatus();
      case Call::kLeftOver: return left_over();
      case Call::kUnsentPayload: return in(call_.unsent_payload().conversation(), &Run::unsent_payload);
      case Call::WHAT_NOT_SET: break;
    }
    return malformed("a Call that says nothing");
  }

 private:
  using Act = absl::Status (Run::*)(const ConversationId&);
  [[nodiscard]] absl::Status in(const std::string& conversation, Act act) {
    const std::optional<ConversationId> id = ConversationId::parse(conversation);
    return id ? (this->*act)(*id) : malformed("no conversation has that id");
  }
  [[nodiscard]] absl::Status number(std::uint64_t request) {
    answer_.set_number(request);
    return absl::OkStatus();
  }

  absl::Status send(const ConversationId& id) {
    const Say& say = call_.send();
    const absl::StatusOr<OutboxSeq> sent =
        say.amends() != 0
            ? client_.amend(now_, id, OutboxSeq(say.amends()), say.payload(), out_)
            : client_.send_files(now_, id, say.payload(), {say.references().begin(), say.references().end()}, out_);
    return sent.ok() ? number(sent->value()) : sent.status();
  }
  absl::Status file_brought(const ConversationId& id) {
    const Brought& brought = call_.file_brought();
    const FileWanted& file = brought.file();
    const client::FileWanted wanted{id, OutboxSeq(file.outbox_seq()), file.place(), file.reference(),
                                    file.attachment()};
    const bool is_there = brought.status().code() == client::OK;
    if (is_there && brought.attachment().hash().size() != bounds::digest_bytes) {
      return malformed("a file that was brought has a hash of 32 bytes");
    }
    const auto result = is_there ? absl::StatusOr<client::Attachment>(brought.attachment())
                                 : absl::StatusOr<client::Attachment>(status_of(brought.status()));
    client_.file_brought(now_, wanted, result, out_);
    return absl::OkStatus();
  }
  absl::Status give_up(const ConversationId& id) {
    answer_.set_is_done(client_.give_up(now_, id, OutboxSeq(call_.give_up().outbox_seq()), out_));
    return absl::OkStatus();
  }
  absl::Status unsent_payload(const ConversationId& id) {
    const OutboxSeq ticket(call_.unsent_payload().outbox_seq());
    answer_.set_unsent_payload(client_.unsent_payload(id, ticket).SerializeAsString());
    return absl::OkStatus();
  }
  absl::Status name(const ConversationId& id) {
    client::NamesAsked request{id, OutboxSeq(call_.name().message().outbox_seq()), {}};
    for (const Handles& place : call_.name().places())
      request.handles.emplace_back(place.handles().begin(), place.handles().end());
    if (!request.handles.empty() && !client_.is_current(request)) return absl::OkStatus();
    std::vector<UserId> users;
    for (const std::uint64_t user : call_.name().users()) {
      if (users.size() < bounds::mentions_max) users.emplace_back(user);
    }
    client_.name(now_, id, request.outbox_seq, users, out_, call_.name().everyone_is_member());
    return absl::OkStatus();
  }
  absl::Status hide(const ConversationId& id) {
    return client_.hide(now_, id, Seq(call_.hide().first()), Seq(call_.hide().last()), out_);
  }
  absl::Status type(const ConversationId& id) {
    client_.type(now_, id, call_.type().is_over(), out_);
    return absl::OkStatus();
  }
  absl::Status ask_receipts(const ConversationId& id) {
    return number(client_.ask_receipts(now_, id, Seq(call_.ask_receipts().seq()), out_));
  }
  absl::Status ask_marks(const ConversationId& id) { return number(client_.ask_marks(now_, id, out_)); }
  absl::Status describe_group(const ConversationId& id) { return number(client_.describe_group(now_, id, out_)); }
  absl::Status mark_read(const ConversationId& id) {
    client_.mark_read(now_, id, Seq(call_.mark_read().seq()), out_);
    return absl::OkStatus();
  }
  absl::Status mark_shown(const ConversationId& id) {
    client_.mark_shown(now_, id, Seq(call_.mark_shown().seq()), out_);
    return absl::OkStatus();
  }
  absl::Status prefer(const ConversationId& id) {
    client_.prefer(now_, id, out_);
    return absl::OkStatus();
  }
  absl::Status mark_missing(const ConversationId& id) {
    client_.mark_missing(now_, id, Seq(call_.mark_missing().first()), Seq(call_.mark_missing().last()), out_);
    return absl::OkStatus();
  }
  absl::Status history(const ConversationId& id) {
    const client::History& ask = call_.history();
    return number(client_.history(now_, id, Seq(ask.after_seq()), ask.limit(), ask.newest(), out_));
  }

  [[nodiscard]] absl::Status watch() {
    std::vector<UserId> users;
    for (const std::uint64_t user : call_.watch().users()) users.emplace_back(user);
    client_.watch(now_, std::move(users), out_);
    return absl::OkStatus();
  }
  [[nodiscard]] absl::Status look_up() {
    const client::Lookup& who = call_.look_up();
    if (who.user() != 0 && who.picture()) return number(client_.look_up_with_picture(now_, UserId(who.user()), out_));
    return number(who.user() != 0 ? client_.look_up(now_, UserId(who.user()), out_)
                                  : client_.look_up(now_, who.handle(), out_));
  }
  [[nodiscard]] absl::Status compacted() {
    for (std::string& record : client_.compacted()) answer_.add_journal(std::move(record));
    client_.journal_replaced();
    return absl::OkStatus();
  }
  [[nodiscard]] absl::Status left_over() {
    for (client::UnsentMessage& message : client_.unsent_messages()) {
      LeftOver& to = *answer_.add_left_over();
      to.set_conversation(message.conversation.str());
      to.set_outbox_seq(message.outbox_seq.value());
      to.set_payload(std::move(message.payload));
      for (std::string& reference : message.references) to.add_references(std::move(reference));
      to.set_amends(message.amends.value());
    }
    return absl::OkStatus();
  }
  [[nodiscard]] absl::Status not_shown() {
    for (const client::Received& received : client_.not_shown()) {
      Received& to = *answer_.add_not_shown();
      to.set_conversation(received.conversation.str());
      *to.mutable_event() = received.event;
    }
    return absl::OkStatus();
  }
  [[nodiscard]] absl::Status state() {
    std::vector<ConversationId> all = client_.conversations();
    for (const ConversationId& id : client_.gated()) all.push_back(id);
    std::sort(all.begin(), all.end());
    all.erase(std::unique(all.begin(), all.end()), all.end());
    for (const ConversationId& id : all) {
      Conversation& to = *answer_.add_conversations();
      to.set_conversation(id.str());
      to.set_taken(client_.taken(id).value());
      to.set_unread(client_.unread(id).unread());
      to.set_unread_mentions(client_.unread(id).unread_mentions());
      to.set_gate(client_.gate(id));
      to.set_is_invitation(client_.is_invitation(id));
      const SeqRanges hidden = client_.hidden(id);
      to.mutable_hidden()->Add(hidden.numbers().begin(), hidden.numbers().end());
      *to.mutable_settings() = client_.chat_settings(id);
      const SeqRanges gaps = client_.gaps(id);
      to.mutable_gaps()->Add(gaps.numbers().begin(), gaps.numbers().end());
      to.set_read_mark(client_.read_mark(id).value());
    }
    return absl::OkStatus();
  }

  client::Client& client_;
  const Call& call_;
  client::Outputs& out_;
  Outputs& answer_;
  const Now now_;
};

std::string summary_of_call(const client::HistoryPage& page) {
  const auto record = client::CallRecord::of_page(page);
  return record ? absl::StrCat(record->outcome, " ", record->is_answered(), " ", record->duration_s) : "0 0 0";
}

}  // namespace

std::uint32_t Boundary::open(std::string_view bytes, std::string& answer) {
  Open open;
  Seed seed{};
  absl::Status status = malformed("not an Open with a seed of 32 bytes");
  if (open.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && open.seed().size() == seed.size()) {
    std::copy(open.seed().begin(), open.seed().end(), seed.begin());
    const Credentials& me = open.credentials();
    client::Config config;
    config.asks_names = true;
    config.is_quiet = true;
    config.takes_calls = true;
    config.recent_events = open.recent_events();
    if (!open.program().empty()) config.program = open.program();
    if (open.retry_cap_ms() > 0) config.retry_cap = milliseconds(open.retry_cap_ms());
    const std::vector<std::string> journal(open.journal().begin(), open.journal().end());
    auto client = client::Client::open({UserId(me.user()), DeviceId(me.device()), me.secret(), me.handle()}, config,
                                       seed, journal);
    if (client.ok()) {
      clients_.emplace(++last_client_, *std::move(client));
      return last_client_;
    }
    status = client.status();
  }
  Outputs refused;
  tell(status, *refused.mutable_status());
  answer = refused.SerializeAsString();
  return 0;
}

void Boundary::call(std::uint32_t client, std::string_view bytes, std::string& answer) {
  const auto it = clients_.find(client);
  CHASQUI_ASSERT(it != clients_.end(), "whoever calls a client has opened it");
  client::Client& device = *it->second;
  Call call;
  client::Outputs out;
  Outputs outputs;
  absl::Status status = malformed("not a Call");
  if (call.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    status = Run(device, call, out, outputs)();
  }
  if (!status.ok()) tell(status, *outputs.mutable_status());
  for (std::string& record : out.persist) outputs.add_persist(std::move(record));
  for (std::string& message : out.send) outputs.add_send(std::move(message));
  for (const client::Rewind& rewind : out.rewinds) {
    *outputs.add_happenings()->mutable_rewound() =
        stretch_of(rewind.conversation, rewind.last.next(), Seq(rewind.last.value() + rewind.lost));
  }
  if (out.erase_before) outputs.add_happenings()->set_erase_before_ms(out.erase_before->ms);
  if (out.quiet) *outputs.add_happenings()->mutable_quiet() = *out.quiet;
  if (out.settings_changed) *outputs.add_happenings()->mutable_settings() = device.settings();
  for (const client::Skip& skip : out.skips) {
    Skip& told = *outputs.add_happenings()->mutable_skip();
    *told.mutable_range() = stretch_of(skip.conversation, skip.first, skip.last);
    told.set_next_time_ms(skip.next_time.ms);
  }
  for (const client::Happening& happening : out.happenings) tell(happening, *outputs.add_happenings());
  for (client::Backfilled& page : out.backfills) {
    Backfilled& told = *outputs.add_happenings()->mutable_backfilled();
    told.set_ticket(page.ticket);
    *told.mutable_range() = stretch_of(page.conversation, page.first, page.last);
    for (client::Event& event : page.events) *told.add_events() = std::move(event);
  }
  for (client::CallUpdate& update : out.call_updates) *outputs.add_happenings()->mutable_call() = std::move(update);
  for (client::ChatChanged& change : out.chat_changes) {
    Happening& happening = *outputs.add_happenings();
    if (!change.status.ok()) tell(change.status, *happening.mutable_status());
    ChatChanged& changed = *happening.mutable_chat_changed();
    changed.set_conversation(change.conversation.str());
    *changed.mutable_settings() = std::move(change.settings);
    changed.set_is_confirmed(change.is_confirmed);
    changed.set_is_hide(change.is_hide);
  }
  for (client::Response& response : out.responses) {
    Happening& happening = *outputs.add_happenings();
    happening.set_request(response.request);
    if (!response.status.ok()) tell(response.status, *happening.mutable_status());
    *happening.mutable_response() = std::move(response.frame);
  }
  outputs.set_connect(out.connect);
  outputs.set_disconnect(out.disconnect);
  outputs.set_next_deadline_ns(device.next_deadline().ns);
  outputs.set_is_connected(device.is_connected());
  outputs.set_unsent(device.unsent());
  outputs.set_server_time_ms(device.server_time({{call.mono_ns()}, {call.wall_ms()}}).ms);
  outputs.set_unserved_since_ns(device.unserved_since().ns);
  answer.clear();
  outputs.AppendToString(&answer);
}

std::string Boundary::ask(std::string_view bytes) {
  Question question;
  if (!question.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  if (question.has_call()) return summary_of_call(question.call());
  if (question.has_refusal()) {
    const Refusal& refusal = question.refusal();
    const bool is_understood = refusal.about().seq() == 0 || !client::is_for_programs(refusal.message());
    return is_understood ? refusal.message() : client::refusal_words(refusal.code(), refusal.about());
  }
  std::string folded = client::fold_handle(question.fold_handle());
  return client::may_be_handle(folded) ? folded : std::string();
}

}  // namespace chasqui::web
