// The devices of a user: which there are, what they are called; one takes a new secret, or is logged out.
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "core/node/requests/requests.h"
#include "core/shard/access.h"

namespace chasqui::requests {
namespace {

constexpr char no_secret_hash[] = "secret_hash must be the 32-byte BLAKE2b-256 of the new secret";

std::uint32_t device_of(const shard::Reply& reply) {
  const auto* created = std::get_if<shard::AccountCreated>(&reply);
  CHASQUI_ASSERT(created != nullptr, "such a command gives a device, or is refused");
  return static_cast<std::uint32_t>(created->device.value());
}

std::string device_label(Shard& shard, UserId user, DeviceId id) {
  const state::Device* device = shard.machine.device(user, id);
  const bool has_name = device != nullptr && !device->name().empty();
  return absl::StrCat("device ", id.value(), has_name ? ": " + device->name() : "");
}

// Sets the action and the detail of the access log entry for a RemoveDevice, AddDevice or RenewDevice command.
void describe_access(Shard& shard, const ShardRequest& request, const log::Command& command, records::Audit& entry) {
  if (command.has_remove_device()) {
    const DeviceId removed(command.remove_device().device());
    entry.set_action(removed == request.device ? "logout" : "device.revoke");
    entry.set_detail(device_label(shard, request.user, removed));
  } else if (command.has_add_device()) {
    entry.set_action("device_link.create");
    entry.set_detail("on " + device_label(shard, request.user, request.device));
  } else {
    // The new device gets its number only when the command is applied.
    const state::Device* previous = shard.machine.device(request.user, request.device);
    const bool is_link = previous != nullptr && shard::is_link(*previous);
    entry.set_action(is_link ? "login.link" : "device.renew");
    entry.set_detail(is_link ? absl::StrCat("link ", request.device.value())
                             : "replaced " + device_label(shard, request.user, request.device));
  }
}

void record_access(Service& node, Now now, Shard& shard, const ShardRequest& request, log::Command& command) {
  const state::Account* account = shard.machine.account(request.user);
  if (account == nullptr) return;  // the command will be refused
  records::Audit entry;
  entry.set_actor(account->handle());
  entry.set_target(account->handle());
  entry.set_network(request.network);
  describe_access(shard, request, command, entry);
  node.add_access_entry(now, command, shard.id, std::move(entry));
}

// The access log entry names the account and the device, so the command first waits until their rows are cached.
// NameDevice has no entry, but waits too, so that a user's requests about devices keep their order.
void propose_device_change(Service& node, Now now, Shard& shard, const RequestPtr& request, log::Command command,
                           Service::Answer answer, Outputs& out) {
  auto proceed = [&node, &shard, request, answer = std::move(answer)](Now then, log::Command& ready, Outputs& more) {
    if (shard.led() && !ready.has_name_device()) record_access(node, then, shard, *request, ready);
    const bool stores_content = !ready.has_remove_device();
    node.propose_for(then, shard, request->asker, ready, request->deadline, stores_content, answer, more);
  };
  node.when_cached(now, shard, std::move(command), std::move(proceed), out);
}

void remove_device(Service& node, Now now, Shard& shard, const RequestPtr& request, std::uint32_t device,
                   Service::Answer answer, Outputs& out) {
  log::Command command;
  command.mutable_remove_device()->set_user(request->user.value());
  command.mutable_remove_device()->set_device(device);
  propose_device_change(node, now, shard, request, std::move(command), std::move(answer), out);
}

}  // namespace

void ask_devices(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  node.read_fresh(
      now, shard, request->asker,
      {devices_of(shard.id, request->user), RangeRead::row(keys::account(shard.id, request->user))},
      [&node, &shard, request](Now then, ReadDone& done, Outputs& outputs) {
        client::ServerFrame frame;
        client::Devices& devices = *frame.mutable_devices();
        const auto account = parsed_or_empty<state::Account>(done, 1);
        for (const Row& row : done.results.empty() ? std::vector<Row>() : done.results[0].rows) {
          const auto key = keys::parse(row.key);
          state::Device device;
          CHASQUI_ASSERT(key && device.ParseFromString(row.value), "a device's row is one that apply wrote");
          if (shard::is_dead_link(device, account, then.wall.ms)) continue;
          client::DeviceInfo& told = *devices.add_devices();
          told.set_device(static_cast<std::uint32_t>(key->number));
          told.set_name(device.name());
          told.set_created_ms(device.created_ms());
          told.set_last_seen_ms(device.last_seen_ms());
          told.set_network(device.network());
          told.set_link_expires_ms(device.link_expires_ms());
          told.set_from_link(device.from_link());
          told.set_is_online(shard.led() && shard.leading->registry.online(request->user, DeviceId(key->number)));
        }
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

void name_device(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::NameDevice& wanted = request->frame.name_device();
  const std::string called(absl::StripAsciiWhitespace(wanted.name()));
  absl::Status fault = gateway::check_device_name(called, node.limits());
  if (called.empty()) fault = absl::InvalidArgumentError("the device name is empty: specify a name");
  if (!fault.ok()) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, std::string(std_view(fault.message())), out);
  }
  log::Command command;
  log::NameDevice& name = *command.mutable_name_device();
  name.set_user(request->user.value());
  name.set_device(wanted.device());
  name.set_name(called);
  const auto answer = [called](const shard::Reply&) -> Outcome {
    client::ServerFrame frame;
    frame.mutable_device_named()->set_name(called);
    return frame;
  };
  propose_device_change(node, now, shard, request, std::move(command), answer, out);
}

void end_device(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const std::uint32_t device = request->frame.end_device().device();
  if (device == request->device.value()) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, "a device cannot revoke itself: log out instead",
                       out);
  }
  const auto answer = [](const shard::Reply&) -> Outcome {
    client::ServerFrame frame;
    frame.mutable_device_ended();
    return frame;
  };
  remove_device(node, now, shard, request, device, answer, out);
}

void add_device(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::AddDevice& wanted = request->frame.add_device();
  absl::Status fault = gateway::check_device_name(wanted.name(), node.limits());
  if (wanted.secret_hash().size() != bounds::digest_bytes) fault = absl::InvalidArgumentError(no_secret_hash);
  if (!fault.ok()) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, std::string(std_view(fault.message())), out);
  }
  log::Command command;
  log::AddDevice& add = *command.mutable_add_device();
  add.set_user(request->user.value());
  add.set_device_name(wanted.name());
  add.set_secret_hash(wanted.secret_hash());
  add.set_linked_by(static_cast<std::uint32_t>(request->device.value()));
  add.set_expired_before_ms(node.policy().expired_before_ms(now.wall));
  add.set_link_s(wanted.link_s());
  const auto answer = [link_s = wanted.link_s()](const shard::Reply& reply) -> Outcome {
    client::ServerFrame frame;
    frame.mutable_device_added()->set_device(device_of(reply));
    if (std::get<shard::AccountCreated>(reply).is_link) frame.mutable_device_added()->set_link_s(link_s);
    return frame;
  };
  propose_device_change(node, now, shard, request, std::move(command), answer, out);
}

void renew_device(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  if (request->frame.renew_device().secret_hash().size() != bounds::digest_bytes) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, no_secret_hash, out);
  }
  log::Command command;
  log::RenewDevice& renew = *command.mutable_renew_device();
  renew.set_user(request->user.value());
  renew.set_device(static_cast<std::uint32_t>(request->device.value()));
  renew.set_secret_hash(request->frame.renew_device().secret_hash());
  const auto answer = [](const shard::Reply& reply) -> Outcome {
    client::ServerFrame frame;
    frame.mutable_device_renewed()->set_device(device_of(reply));
    return frame;
  };
  propose_device_change(node, now, shard, request, std::move(command), answer, out);
}

void log_out(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto answer = [](const shard::Reply&) -> Outcome {
    client::ServerFrame frame;
    frame.mutable_logged_out();
    return frame;
  };
  remove_device(node, now, shard, request, static_cast<std::uint32_t>(request->device.value()), answer, out);
}

}  // namespace chasqui::requests
