#include "sim/world/logins.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr Time call_timeout = 8 * second;
constexpr std::uint32_t rival_address_base = 0xB0000000U;  // addresses that no other workload uses

}  // namespace

void Logins::set_call(Device& device, Time at) const {
  device.call_at = at;
  push(at, EventKind::CallDue, device.index, static_cast<std::uint64_t>(at));
}

void Logins::abandon(Device& device) {
  VirtualNode& node = *world_.nodes[device.call_node];
  node.caller_of.erase(device.call);
  if (node.up()) world_.nodes.feed(node, CallAbandoned{CallId(device.call)});
  device.call = 0;
}

void Logins::call_due(Device& device, Time meant) {
  if (device.has_account || device.call_at != meant) return;
  if (device.call != 0) {
    // Nobody waits any longer; the retry is the same request.
    abandon(device);
    world_.devices.next_server(device);
  }
  VirtualNode& node = *world_.nodes[device.node];
  const bool hostile = is_hostile(device.index);
  if (hostile && !device.first && !model().accounts().all().contains(device.credentials.user)) return;  // deleted
  const bool too_early = !device.first && !hostile && !world_.people[device.person];
  if (!node.up() || too_early) {
    world_.devices.next_server(device);
    return set_call(device, now() + second);
  }
  if (device.credentials.secret.empty()) {
    Dice dice(plan_.seed, Concern::Secret, device.index | (device.registrations << 32));
    while (device.credentials.secret.size() < 32)
      device.credentials.secret.push_back(static_cast<char>(dice.roll(0, 255)));
  }
  device.call = ++node.last_call;
  device.call_node = node.index;
  node.caller_of[device.call] = device.index;
  HttpCall call;
  call.call = CallId(device.call);
  call.address = address_of(device.index + 1);
  const std::string handle = absl::StrCat("person.", device.person);
  const std::string name = absl::StrCat("device ", device.index);
  const std::string hash(view(blake2b_256(device.credentials.secret)));
  if (device.first && (hostile || !world_.people[device.person])) {
    call.body = CreateAccountCall{handle, name, hash};
  } else {
    call.body = LoginCall{handle, name, hash};
    device.mistypes =
        !hostile && !healed() &&
        chance_ppm(noise(Concern::Password, ~std::uint64_t{device.index}, device.call), plan_.knobs.mistype_ppm);
    see(LoginAsked{node.index, CallId(device.call), handle, device.index + 1});
  }
  set_call(device, now() + call_timeout);
  world_.nodes.feed(node, std::move(call));
}

// The response is ignored: I66 checks the resulting log entries and rows.
void Logins::sign_up(const Item& item) {
  VirtualNode& node = *world_.nodes[item.subject % plan_.nodes];
  if (!node.up() || node.is_stopping) return;
  const std::string secret_hash(view(blake2b_256(absl::StrCat("rival ", number_of(item)))));
  const auto address = static_cast<std::uint32_t>(rival_address_base + number_of(item));
  world_.nodes.feed(node, HttpCall{CallId(++node.last_call), address_of(address),
                                   CreateAccountCall{absl::StrCat("contested.", item.object), "rival", secret_hash}});
}

// Somebody without an account tries one password after the other for that of a person.
void Logins::guess(VirtualNode& node, const Guesser& guesser) {
  if (!node.up() || node.is_stopping || guesser.left == 0) return;
  HttpCall call;
  call.call = CallId(++node.last_call);
  call.address = address_of(guesser.address);
  call.body = LoginCall{guesser.handle, "guesser", std::string(view(blake2b_256("guesser")))};
  guesses_[{node.index, node.last_call}] = {guesser.handle, guesser.address, guesser.left - 1};
  world_.nodes.feed(node, std::move(call));
}

void Logins::count_verification(const VirtualNode& node, const Output& output) {
  const auto* work = std::get_if<PasswordWork>(&output);
  if (work != nullptr && work->kind == PasswordWork::Kind::Verify) ++verifications_[node.index];
}

void Logins::hash(VirtualNode& node, Time at, const PasswordWork& work) const {
  if (world_.account_calls.hash(node, at, work)) return;
  const auto caller = node.caller_of.find(work.call.value());
  const std::uint64_t token = course_.next_token();
  PasswordHashed& hashed = node.passwords[token];
  hashed.call = work.call;
  const auto auditor = world_.auditors.person_calling(node, work.call);
  const std::string right = auditor ? absl::StrCat("password of person ", *auditor)
                            : caller == node.caller_of.end()
                                ? std::string("?")
                                : world_.account_calls.password_of(world_.devices.at(caller->second));
  const bool is_mistyped = caller != node.caller_of.end() && world_.devices.at(caller->second).mistypes;
  const std::uint64_t bits = noise(Concern::Password, node.index, token);
  const bool is_busy =
      work.kind == PasswordWork::Kind::Verify && now() < static_cast<Time>(plan_.knobs.busy_s) * second;
  if (is_busy ? chance_ppm(bits, 900'000) : plan_.plan_class == PlanClass::Swarm && chance_ppm(bits, 20'000)) {
    hashed.result = PasswordHashed::Result::Overloaded;
  } else if (work.kind == PasswordWork::Kind::Hash) {
    hashed.credential = right;
  } else if (work.credential != right || is_mistyped) {
    hashed.result = PasswordHashed::Result::Wrong;
  }
  push(at + static_cast<Time>(between(bits, 20, 80)) * millisecond, EventKind::PasswordDone, node.index, token);
}

void Logins::hashed(VirtualNode& node, std::uint64_t token) const {
  const auto it = node.passwords.find(token);
  if (it == node.passwords.end()) return;
  PasswordHashed hashed = std::move(it->second);
  node.passwords.erase(it);
  world_.nodes.feed(node, std::move(hashed));
}

void Logins::answered(VirtualNode& node, Time at, const HttpAnswer& answer) {
  if (world_.account_calls.answered(node, answer)) return;
  if (const auto guessed = guesses_.find({node.index, answer.call.value()}); guessed != guesses_.end()) {
    const Guesser guesser = guessed->second;
    guesses_.erase(guessed);
    see(PasswordRefused{node.index, guesser.handle, guesser.address, static_cast<client::Code>(answer.code),
                        verifications_[node.index]});
    return guess(node, guesser);
  }
  const auto caller = node.caller_of.find(answer.call.value());
  if (caller == node.caller_of.end()) return;  // it was abandoned
  const bool counts_guesses = answer.message.find("too many failed logins") != std::string::npos;
  see(LoginAnswered{node.index, answer.call, static_cast<client::Code>(answer.code), counts_guesses});
  Device& device = world_.devices.at(caller->second);
  node.caller_of.erase(caller);
  device.call = 0;
  if (std::exchange(device.mistypes, false) && answer.code == 0) {
    see(ContractBroken{node.index, absl::StrCat("device ", device.index, " was let in by a wrong password")});
  }
  if (answer.code != 0) {
    if (tracing()) trace(absl::StrCat("device ", device.index, " got no account: ", answer.message));
    world_.devices.next_server(device);
    const Time wait = std::max<Time>(second, Time{answer.retry_after_ms} * millisecond);
    return set_call(device, at + wait);
  }
  device.has_account = true;
  device.credentials.user = answer.user;
  device.credentials.device = answer.device;
  device.credentials.handle = answer.handle;
  if (is_hostile(device.index)) return world_.hostiles.has_account(device);
  if (device.first && !world_.people[device.person]) {
    world_.people.has_account(device.person, answer.user);
  } else if (world_.people[device.person] != answer.user) {
    see(ContractBroken{node.index, absl::StrCat("a login of person ", device.person, " gave another user's account")});
  }
  see(DeviceJoined{device.index, answer.user, answer.device});
  push(at, EventKind::DeviceRises, device.index, device.incarnation);
}

void Logins::node_crashed(const VirtualNode& node) {
  std::erase_if(guesses_, [&](const auto& guessed) { return guessed.first.first == node.index; });
}

}  // namespace chasqui::sim
