#include "sim/spec/testbed.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "sim/spec/accounts.h"
#include "sim/spec/external_services.h"
#include "sim/spec/guests.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

constexpr Address client_address{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, 192, 0, 2, 7};
constexpr std::size_t sessions_max = 6;

// The rules know only the rate limits for strangers, and need every job to finish within a step.
Limits limits_of_scenario(const State& state, Dice& dice) {
  Limits limits = Limits::bench();
  limits.deadline_ms_max = 2'000;
  limits.idle_timeout_ms = day_ms;
  limits.clock_jump_ms_max = day_ms;  // These nodes do not save their clocks at a restart.
  limits.heartbeat_ms = 300;
  limits.election_timeout_ms = 1'500;
  if (dice.chance(500'000)) limits.page_events_max = 8;
  if (dice.chance(300'000)) limits.overlay_bytes_max = 4'096;
  if (dice.chance(300'000)) limits.feed_kept_event_bytes_max = 0;
  if (!state.limits_strangers) return limits;
  limits.first_message_user_burst = first_messages_max;
  limits.add_user_burst = strangers_added_max;
  limits.trusted_add_user_burst = colleagues_added_max;
  limits.first_message_user_refill_ms = limits.add_user_refill_ms = limits.trusted_add_user_refill_ms = day_ms;
  return limits;
}

// Returns an empty string if the message has no such field.
std::string string_field(const Message& message, const char* name) {
  const Field* field = message.GetDescriptor()->FindFieldByName(name);
  return field == nullptr ? "" : message.GetReflection()->GetString(message, field);
}

class ParsedBody : public ApiBody {
 public:
  explicit ParsedBody(const Message& request) : request_(request.New()) { request_->CopyFrom(request); }

  absl::StatusOr<std::shared_ptr<const Message>> parse() override { return std::shared_ptr<const Message>(request_); }
  [[nodiscard]] bool has_common_password(std::string_view /*handle*/) const override {
    return new_password() == common_password;
  }

  // A credential equals its password.
  [[nodiscard]] PasswordHashed hash(const PasswordWork& work) const {
    const bool is_wrong =
        work.kind == PasswordWork::Kind::Verify && work.credential != string_field(*request_, "password");
    return {work.call, is_wrong ? PasswordHashed::Result::Wrong : PasswordHashed::Result::Done, new_password()};
  }

 private:
  [[nodiscard]] std::string new_password() const {
    return string_field(*request_, string_field(*request_, "new_password").empty() ? "password" : "new_password");
  }

  std::shared_ptr<Message> request_;
};

testing::Login credentials_of(const Login& login) {
  return {login.user, DeviceId(login.id), login.secret, ""};
}

}  // namespace

Testbed::Testbed(State& state, Dice& dice, std::size_t nodes)
    : state_(state), dice_(dice), limits_(limits_of_scenario(state, dice)), cluster_(nodes, {3}, limits_) {
  cluster_.client_address = client_address;
  cluster_.link_time = Duration{20'000};
  cluster_.on_external_work = [this](const std::string& bytes) {
    api::ExternalRequest request;
    require(request.ParsePartialFromString(bytes), "an external request does not parse");
    return serve_external(state_, request, seen_).SerializePartialAsString();
  };
  state_.sender_in_log = [this](const ConversationId& id, Seq seq) {
    const ShardId shard = shard_of(id, cluster_.shards());
    cluster_.run_for(milliseconds(20));
    cluster_.node(cluster_.leader_of(shard)).write_rows();
    const auto& rows = cluster_.store(cluster_.leader_of(shard)).rows();
    client::Event event;
    if (const auto row = rows.find(keys::event(shard, id, seq)); row != rows.end()) event.ParseFromString(row->second);
    return UserId(event.sender());
  };
  cluster_.run_for(seconds(8));  // until the feature level has risen
  state_.now_ms = cluster_.now().wall.ms / 1'000 * 1'000;
  restart(true);
  watch_for_repairs();
}

template <class Condition>
void Testbed::await(const Condition& is_done) {
  for (std::int64_t wait_ns = 0; !is_done(); wait_ns = std::min<std::int64_t>(2 * wait_ns + 50'000, 10'000'000)) {
    require(cluster_.now().wall.ms < state_.now_ms + 3'000, "there is no response");
    cluster_.run_for(Duration{wait_ns});
  }
}

Response Testbed::call(const Request& request, const Message& body) {
  const api::Route& route = *request.operation->route;
  const auto parsed = std::make_shared<ParsedBody>(body);
  cluster_.on_password_work = [parsed](const PasswordWork& work) { return parsed->hash(work); };
  ApiCall input{{},
                client_address,
                static_cast<std::uint8_t>(route.operation),
                nullptr,
                std::nullopt,
                request.is_operator,
                request.idempotency_key,
                base_url};
  if (request.login != nullptr) input.token = testing::proof_of(credentials_of(*request.login));
  const auto send_part = [&, node = dice_.roll(1, cluster_.count())](ApiCall::Part part) {
    input.call = CallId(++last_id_);
    input.part = part;
    if (part != ApiCall::Part::Headers) input.body = parsed;
    cluster_.input(node, input);
    await([&] { return cluster_.api_answers.contains(input.call); });
    return cluster_.api_answers.extract(input.call).mapped();
  };
  ApiAnswer answer =
      send_part(route.needs_token() && dice_.chance(50'000) ? ApiCall::Part::Headers : ApiCall::Part::Whole);
  if (input.part == ApiCall::Part::Headers && answer.code == 0) answer = send_part(ApiCall::Part::Body);

  Response response{{}, std::shared_ptr<Message>(route.response->New())};
  if (answer.code == 0) response.body->CopyFrom(*answer.response);
  response.error.set_code(static_cast<client::Code>(answer.code));
  response.error.set_message(answer.message);
  response.error.mutable_details()->ParseFromString(answer.details);
  return response;
}

// A poll always has a cursor, so it ends with its first empty page.
void Testbed::fetch_other_pages(const Request& request, Response& response) {
  const Field* items = response.body->GetDescriptor()->FindFieldByName("items");
  const Field* next_cursor = response.body->GetDescriptor()->FindFieldByName("next_cursor");
  if (items == nullptr || next_cursor == nullptr || request.body->GetDescriptor()->FindFieldByName("cursor") == nullptr)
    return;
  const std::unique_ptr<Message> body(request.body->New());
  body->CopyFrom(*request.body);
  const std::uint32_t limit = body->GetReflection()->GetUInt32(*body, body->GetDescriptor()->FindFieldByName("limit"));
  const bool is_paged = string_field(*body, "user").empty() || request.operation->name != "list_grants";
  Response page = response;
  for (int pages = 0;; ++pages) {
    const int size = page.body->GetReflection()->FieldSize(*page.body, items);
    require(std::cmp_less_equal(size, limit) || request.operation->name == "list_grants", "a page exceeds its limit");
    const std::string cursor = string_field(*page.body, "next_cursor");
    if (cursor.empty() || (next_cursor->is_required() && size == 0)) break;
    body->GetReflection()->SetString(body.get(), body->GetDescriptor()->FindFieldByName("cursor"), cursor);
    page = call(request, *body);
    require(page.error.code() == client::OK && pages < 2'000, "a later page fails, or the list does not end");
    response.body->MergeFrom(*page.body);
  }
  response.body->GetReflection()->ClearField(response.body.get(), next_cursor);
  if (!is_paged || !dice_.chance(100'000)) return;
  body->GetReflection()->SetString(body.get(), body->GetDescriptor()->FindFieldByName("cursor"), "!");
  require(call(request, *body).error.code() == client::INVALID_ARGUMENT, "a malformed cursor is not refused");
}

// Returns whether all uploads were accepted.
bool Testbed::upload_attachments(const Request& request) {
  bool is_stored = true;
  for (const api::Attachment& file : static_cast<const api::SendRequest&>(*request.body).attachments()) {
    if (!is_uploaded(file.hash()) || request.login == nullptr || request.first_response) continue;
    const std::size_t node = dice_.roll(1, cluster_.count());
    const testing::Login sender = credentials_of(*request.login);
    is_stored &= cluster_.call(node, sender, UploadCall{request.conversation, upload_bytes}).code == 0;
    require(!is_stored || may_write_in(state_, sender.user, request.conversation),
            "a confined guest uploads outside their conversations");
    cluster_.give_blob(node, file.hash());
    is_stored &= cluster_.call(node, sender, KeepCall{request.conversation, file.hash(), upload_bytes}).code == 0;
    require(cluster_.now().wall.ms < state_.now_ms + 1'000, "an upload gets no response");
  }
  return is_stored;
}

FileAnswer Testbed::download(const Login& login, const DownloadCall& file) {
  return cluster_.call(dice_.roll(1, cluster_.count()), credentials_of(login), file);
}

Response Testbed::exchange(const testing::Client& client, client::ClientFrame frame) {
  const std::vector<client::ServerFrame>& received = cluster_.received(client);
  std::size_t next = received.size();
  frame.set_request_id(++last_id_);
  cluster_.send_frame(client, std::move(frame));
  await([&] {
    while (next < received.size() && received[next].request_id() != last_id_) ++next;
    return next < received.size();
  });
  auto answer = std::make_shared<client::ServerFrame>(received[next]);
  answer->clear_request_id();
  return {answer->error(), answer};
}

Response Testbed::connect(Login& login) {
  if (sessions_.size() == sessions_max)
    disconnect(std::next(sessions_.begin(), static_cast<std::ptrdiff_t>(dice_.roll(0, sessions_max - 1)))->first);
  sessions_changed_ms_ = state_.now_ms;
  const testing::Client client = cluster_.open(dice_.roll(1, cluster_.count()));
  client::ClientFrame hello = testing::hello_of(credentials_of(login), Version(), last_id_);
  hello.mutable_hello()->set_can_rewind(true);
  Response response = exchange(client, hello);
  login.is_connected = response.error.code() == client::OK;
  if (state_.trace)
    state_.trace(absl::StrCat(state_.name_of({login.user, login.id}), " connects to node ", client.node));
  login.was_confined = is_confined(state_, login.user);
  if (login.is_connected) sessions_[{login.user, login.id}] = {client};
  cluster_.run_for(milliseconds(1));
  return response;
}

void Testbed::disconnect(LoginId id) {
  if (state_.trace) state_.trace(state_.name_of(id) + " disconnects");
  sessions_changed_ms_ = state_.now_ms;
  const testing::Client client = sessions_.extract(id).mapped().client;
  state_.accounts.at(id.first).logins.at(id.second).is_connected = false;
  if (!cluster_.closed(client)) state_.accounts.at(id.first).left_ms = state_.now_ms;
  if (!cluster_.closed(client)) cluster_.input(client.node, SessionClosed{client.session});
}

void Testbed::change_audience(const ConversationId& conversation) {
  const auto watcher = sessions_.find(watcher_);
  std::vector<Login*> logins;
  for (auto& [user, account] : state_.accounts) {
    const bool is_watched = watcher != sessions_.end() && watcher->second.updates.watches(user);
    for (auto& [id, login] : account.logins) {
      if ((is_watched || (state_.model.has_part(conversation, user) && !login.is_connected)) &&
          can_connect(state_, login))
        logins.push_back(&login);
    }
  }
  if (logins.empty()) return;
  Login& login = *any_of(dice_, logins);
  if (!login.is_connected) return require(connect(login).error.code() == client::OK, "a valid login cannot connect");
  disconnect({login.user, login.id});
  cluster_.run_for(milliseconds(1));
}

// See frames::watch().
void Testbed::type_while_watched(const Login& watcher) {
  std::set<UserId> writers;
  client::ClientFrame frame;
  for (const auto& [id, session] : sessions_) {
    if (!writers.insert(id.first).second) continue;
    frame.Clear();
    for (const auto& [conversation, chat] : state_.accounts.at(watcher.user).chats) {
      frame.mutable_typing()->set_conversation(conversation.str());
      frame.mutable_typing()->set_is_over(!frame.typing().is_over());
      cluster_.send_frame(session.client, frame);
    }
  }
}

// Only one session watches at a time, so that no other gets the typing.
void Testbed::end_watch() {
  const auto session = sessions_.find(std::exchange(watcher_, {}));
  if (session == sessions_.end() || cluster_.closed(session->second.client)) return;
  client::ClientFrame frame;
  frame.mutable_watch();
  exchange(session->second.client, frame);
  session->second.updates.watch(state_, {});
}

Response Testbed::send(const Request& request) {
  if (request.operation->route != nullptr) {
    const bool has_uploads = request.operation->name != "send_message" || upload_attachments(request);
    Response response = call(request, *request.body);
    require(has_uploads || response.error.code() != client::OK, "the upload for a valid message is refused");
    if (response.error.code() == client::OK) fetch_other_pages(request, response);
    return response;
  }
  Login& login = *request.login;
  if (!login.is_connected) {
    if (Response refused = connect(login); !login.is_connected) return refused;
  }
  const auto& frame = static_cast<const client::ClientFrame&>(*request.body);
  if (frame.has_watch()) end_watch();
  Session& session = sessions_.at({login.user, login.id});
  Response response = exchange(session.client, frame);
  if (!frame.has_watch()) return response;
  watcher_ = {login.user, login.id};
  watched_ms_ = state_.now_ms;
  session.updates.watch(state_, static_cast<const client::ServerFrame&>(*response.body).presences());
  type_while_watched(login);
  return response;
}

void Testbed::collect_frames(LoginId id, Session& session, client::ServerMessage& out) {
  const std::vector<client::ServerFrame>& received = cluster_.received(session.client);
  for (; session.frames_read < received.size(); ++session.frames_read) {
    const client::ServerFrame& frame = received[session.frames_read];
    if (state_.trace && frame.request_id() == 0) state_.trace(state_.name_of(id) + " gets " + text_of(frame));
    const bool is_taken = session.updates.take(frame);
    if (frame.request_id() != 0) {
      require(std::exchange(session.answered_id, frame.request_id()) < frame.request_id(),
              "a request gets two responses");
      continue;
    }
    if (is_taken) continue;
    client::ServerFrame& kept = *out.add_frames() = frame;
    if (!frame.has_partial_text()) continue;
    client::PartialText& partial = *kept.mutable_partial_text();
    partial.set_text(session.partial_texts[partial.extends()] + partial.text());
    partial.clear_extends();
    session.partial_texts[partial.digest()] = partial.text();
  }
}

Deliveries Testbed::finish_step() {
  // A node's last session stays registered until its lease has expired, and the leader's periodic check has run.
  if (lost_kinds_.contains(peer::PeerFrame::kSessionsGone) && sessions_changed_ms_ == state_.now_ms)
    state_.now_ms += step_ms;
  const bool is_lossy = !std::exchange(lost_kinds_, {}).empty();
  if (is_lossy) state_.now_ms += 2 * step_ms;
  while (state_.now_ms <= cluster_.now().wall.ms) state_.now_ms += step_ms;
  cluster_.run_for(milliseconds(state_.now_ms - cluster_.now().wall.ms));
  for (auto next = sessions_.begin(); next != sessions_.end();) {
    auto& [id, session] = *next++;
    const Login& login = state_.accounts.at(id.first).logins.at(id.second);
    const bool is_current = is_usable(state_, login) && login.was_confined == is_confined(state_, login.user);
    if (is_current && !login.is_link && !lacks_totp(state_, login, false)) {
      require(!cluster_.closed(session.client), "the session of a valid login is closed");
      require(!gaps_.contains({session.client.node, shard_of(id.first, cluster_.shards())}),
              "a node does not notice that it has missed an update");
      collect_frames(id, session, seen_.frames[id]);
      session.updates.check_step(state_, state_.accounts.at(id.first), is_lossy);
      continue;
    }
    require(cluster_.closed(session.client) || is_current, "a session outlives its login");
    disconnect(id);
  }
  gaps_.clear();
  check_prefetches();
  require(repair_.empty(), "without a fault, ", repair_);
  if (state_.now_ms > watched_ms_ + 6 * step_ms) end_watch();
  return std::exchange(seen_, {});
}

}  // namespace chasqui::sim::spec
