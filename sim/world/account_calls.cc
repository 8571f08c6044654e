#include "sim/world/account_calls.h"

#include <array>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint32_t account_caller_base = 0xA0000000U;  // addresses that no other workload uses

std::string first_password(const Device& device) {
  return absl::StrCat("password of person ", device.person);
}

decltype(HttpCall::body) account_call_body(const AccountCallMade& made, const std::string& handle) {
  using enum AccountCallMade::Kind;
  if (made.kind == Register) return CreateAccountCall{handle, "spare", made.new_secret};
  if (made.kind == Login) return LoginCall{handle, "spare", made.new_secret, made.target};
  if (made.kind == ChangePassword) return ChangePasswordCall{handle, made.target};
  return DeleteAccountCall{handle, made.kind == DryRunDelete};
}

}  // namespace

std::string AccountCalls::password_of(const Device& device) const {
  const auto account = model().accounts().all().find(device.credentials.user);
  const bool may_have_changed = is_hostile(device.index) && account != model().accounts().all().end();
  return may_have_changed ? account->second.credential : first_password(device);
}

void AccountCalls::start(const Item& item) {
  using enum AccountCallMade::Kind;
  static constexpr std::array kinds{Register,       Login,          Login,          Login,        Login, ChangePassword,
                                    ChangePassword, ChangePassword, ChangePassword, DryRunDelete, Delete};
  if (world_.hostiles.size() == 0) return;
  Hostile& hostile = *world_.hostiles[item.subject % world_.hostiles.size()];
  const UserId user = hostile.scene.user;
  Dice dice(plan_.seed, Concern::AccountCalls, std::uint64_t{item.object} + 1);
  VirtualNode& node = *world_.nodes[plan_.is_cluster() ? dice.roll(0, plan_.nodes - 1) : hostile.device.node];
  if (!user || !node.up() || node.is_stopping) return;

  Call call{
      {node.index, CallId(++node.last_call), kinds[dice.roll(0, kinds.size() - 1)], user, password_of(hostile.device)},
      item.length};
  if (const auto account = model().accounts().all().find(user); account != model().accounts().all().end()) {
    call.devices = account->second.devices.size();
    // Until now, a device that an earlier call logged out has kept trying its revoked token.
    if (!model().accounts().stands(user, hostile.scene.device)) world_.hostiles.join_anew(hostile);
  }
  AccountCallMade& made = call.made;
  if (dice.chance(200'000)) made.password = first_password(hostile.device);
  if (dice.chance(150'000)) made.password = "wrong";
  made.new_secret = absl::StrCat("secret ", number_of(item));
  if (made.kind != ChangePassword) made.new_secret = std::string(view(blake2b_256(made.new_secret)));
  if (dice.chance(600'000)) made.target = DeviceId(dice.roll(1, call.devices + 1));
  calls_[{node.index, made.call}] = call;
  see(made);
  world_.nodes.feed(node, HttpCall{made.call, address_of(account_caller_base + item.object % 4),
                                   account_call_body(made, hostile.device.credentials.handle)});
}

bool AccountCalls::hash(VirtualNode& node, Time at, const PasswordWork& work) const {
  const auto call = calls_.find({node.index, work.call});
  if (call == calls_.end()) return false;
  const AccountCallMade& made = call->second.made;
  const std::uint64_t token = course_.next_token();
  PasswordHashed& hashed = node.passwords[token];
  hashed.call = work.call;
  if (work.kind == PasswordWork::Kind::Hash) {
    hashed.credential = made.kind == AccountCallMade::Kind::ChangePassword ? made.new_secret : made.password;
  } else if (work.credential != made.password) {
    hashed.result = PasswordHashed::Result::Wrong;
  }
  push(at + call->second.hashing, EventKind::PasswordDone, node.index, token);
  return true;
}

bool AccountCalls::answered(const VirtualNode& node, const HttpAnswer& answer) {
  const auto call = calls_.extract({node.index, answer.call});
  if (!call) return false;
  std::vector<Fact> facts{AccountCallAnswered{node.index, answer.call, static_cast<client::Code>(answer.code)}};
  const UserId user = call.mapped().made.user;
  for (std::uint64_t id = 1; answer.code == client::OK && id <= call.mapped().devices; ++id) {
    if (!model().accounts().stands(user, DeviceId(id)))
      world_.nodes.taps()[node.index].revoked(user, DeviceId(id), facts);
  }
  see_all(facts);
  return true;
}

void AccountCalls::node_crashed(const VirtualNode& node) {
  std::erase_if(calls_, [&](const auto& call) { return call.first.first == node.index; });
}

}  // namespace chasqui::sim
