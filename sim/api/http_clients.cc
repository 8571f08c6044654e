#include "sim/api/http_clients.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

Input input_of(const ApiExchange& exchange, CallId call) {
  const Address address = address_of(0xB0000000U + static_cast<std::uint32_t>(exchange.number));
  if (exchange.operation) {
    return ApiCall{call,
                   address,
                   static_cast<std::uint8_t>(*exchange.operation),
                   exchange.request,
                   exchange.token,
                   exchange.is_operator,
                   exchange.idempotency_key,
                   "https://chat.example"};
  }
  if (exchange.is<api::LoginRequest>()) {
    const auto& login = exchange.asked<api::LoginRequest>();
    return HttpCall{call, address, LoginCall{exchange.target, "script", login.secret_hash()}, "", login.totp()};
  }
  const auto& registration = exchange.asked<api::RegisterRequest>();
  return HttpCall{call, address, CreateAccountCall{exchange.target, "script", registration.secret_hash()},
                  registration.invitation()};
}

DeviceProof proof_of_token(UserId bot, const api::Token& token) {
  const std::string secret = absl::HexStringToBytes(token.token().substr(token.token().rfind('.') + 1));
  return {bot, DeviceId(token.id()), std::string(view(blake2b_256(secret)))};
}

ApiExchange exchange_of(const Device& device) {
  const client::Credentials& credentials = device.credentials;
  ApiExchange exchange;
  exchange.token = {credentials.user, credentials.device, std::string(view(blake2b_256(credentials.secret)))};
  return exchange;
}

void HttpClients::call(const ApiExchange& exchange, const OnSuccess& then) {
  const bool has_key = !exchange.idempotency_key.empty();
  schedule({exchange, then, has_key ? 4 : 0}, 8);
  if (has_key && dice_.chance(300'000)) schedule({exchange, {}, 1}, 8);
  if (has_key && dice_.chance(200'000)) schedule({exchange, {}, 0}, 60'000);
}

void HttpClients::schedule(const Attempt& attempt, std::uint64_t delay_ms_max) {
  world_.http_api.after(dice_.log_roll(delay_ms_max / 16 + 1, delay_ms_max), [this, attempt] { arrive(attempt); });
}

void HttpClients::retry(Attempt attempt) {
  if (attempt.retries_left-- > 0) schedule(attempt, 8'000);
}

void HttpClients::arrive(Attempt attempt) {
  if (healed()) return;
  VirtualNode& node = *world_.nodes[plan_.is_cluster() ? dice_.roll(0, plan_.nodes - 1) : 0];
  if (!node.up() || node.is_stopping) return schedule(attempt, 4'000);  // the connection is refused
  ApiExchange& exchange = attempt.exchange;
  exchange.number = ++last_number_;
  exchange.needs_invitation = needs_invitation_[node.index];
  if (tracing())
    trace(absl::StrCat("request ", exchange.number, " of user ", exchange.caller().value(), ": ", exchange.name(), " ",
                       exchange.target, " ", exchange.text));
  if (exchange.token && !exchange.text.empty()) see(ApiSent{exchange.caller(), exchange.conversation, exchange.text});
  see(ApiRequested{node.index, &exchange});
  const CallId id(++node.last_call);
  open_[{node.index, id}] = attempt;
  world_.nodes.feed(node, input_of(exchange, id));
}

template <class Answer>
bool HttpClients::respond(const VirtualNode& node, const Answer& answer,
                          std::shared_ptr<const ApiExchange::Message> response) {
  const auto found = open_.extract({node.index, answer.call});
  if (!found) return false;
  const Attempt& attempt = found.mapped();
  ApiExchange done = attempt.exchange;
  done.code = static_cast<client::Code>(answer.code);
  done.message = answer.message;
  done.response = std::move(response);
  if (client::ErrorDetails details; details.ParseFromString(answer.details)) done.reason = details.reason();
  if (tracing())
    trace(absl::StrCat("response ", done.number, ": ", done.name(), " ", client::Code_Name(done.code), " ",
                       answer.message));
  see(ApiResponded{node.index, &done});
  const bool is_lost = plan_.plan_class != PlanClass::Calm && dice_.chance(40'000);
  if (is_lost || done.code == client::UNAVAILABLE || done.code == client::ABORTED ||
      done.code == client::RESOURCE_EXHAUSTED) {
    retry(attempt);
  } else if (done.ok() && attempt.then) {
    attempt.then(done);
  }
  return true;
}

// Hashing is sometimes slow, so that suspensions and resets overtake logins.
bool HttpClients::hash_password(VirtualNode& node, const PasswordWork& work) {
  const auto found = open_.find({node.index, work.call});
  if (found == open_.end()) return false;
  const std::string& password = found->second.exchange.password;
  const bool is_wrong =
      work.kind == PasswordWork::Kind::Verify && (work.credential.empty() || work.credential != password);
  const std::uint64_t token = course_.next_token();
  node.passwords[token] = {work.call, is_wrong ? PasswordHashed::Result::Wrong : PasswordHashed::Result::Done,
                           password};
  push(now() + static_cast<Time>(dice_.log_roll(20, 1'000)) * millisecond, EventKind::PasswordDone, node.index, token);
  return true;
}

bool HttpClients::carry_out(VirtualNode& node, const Output& output) {
  if (const auto* work = std::get_if<PasswordWork>(&output)) return hash_password(node, *work);
  if (const auto* answer = std::get_if<ApiAnswer>(&output)) {
    if (!respond(node, *answer, answer->response))
      see(ContractBroken{node.index, "it responded to an API request that is not open"});
    return true;
  }
  const auto* answer = std::get_if<HttpAnswer>(&output);
  if (answer == nullptr) return false;
  const auto login = std::make_shared<api::Login>();
  login->set_user(answer->user.value());
  login->set_device(static_cast<std::uint32_t>(answer->device.value()));
  login->set_handle(answer->handle);
  return respond(node, *answer, login);
}

void HttpClients::node_crashed(const VirtualNode& node) {
  auto open = open_.lower_bound({node.index, CallId()});
  for (; open != open_.end() && open->first.first == node.index; open = open_.erase(open)) {
    see(ApiResponded{node.index, &open->second.exchange});
    retry(open->second);
  }
}

}  // namespace chasqui::sim
