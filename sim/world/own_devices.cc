// What people do about their devices in the settings: end one, add one, take a new secret.
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "sim/world/parts.h"
#include "sim/world/phones.h"

namespace chasqui::sim {

void Phones::end_elsewhere(Device& device) {
  if (!device.has_account || device.ended) return;
  for (const auto& other : world_.devices) {
    if (other->person != device.person || !other->is_in_use() || !other->client->is_connected()) continue;
    if (other->credentials.device == device.credentials.device) continue;
    if (plan_.is_cluster() && other->node == device.node) continue;
    if (!takes_an_id(device)) return;
    if (tracing()) trace(absl::StrCat("device ", other->index, " ends device ", device.index));
    device.doubtful = true;
    client::Outputs outputs;
    other->asked.insert(other->client->end_device(other->now(now()), device.credentials.device, outputs));
    world_.traffic.asked();
    return world_.devices.carry_out(*other, outputs);
  }
}

void Phones::end_those_at(const VirtualNode& node) {
  for (const auto& device : world_.devices) {
    const Connection* connection = world_.connections.find(device->connection);
    if (connection != nullptr && connection->node == node.index && !device->doubtful) end_elsewhere(*device);
  }
}

// Nobody ever uses it.
void Phones::add_another(Device& device, const Item& item) {
  if (!device.is_in_use() || !takes_an_id(device)) return;
  const std::string name = absl::StrCat("tablet ", item.object);
  client::Outputs outputs;
  device.asked.insert(
      device.client->add_device(device.now(now()), std::string(view(blake2b_256(name))), name, outputs));
  world_.traffic.asked();
  world_.devices.carry_out(device, outputs);
}

void Phones::take_new_secret(Device& device) {
  if (!device.is_in_use() || !takes_an_id(device)) return;
  see(SecretShown{device.node, device.index});
  client::Outputs outputs;
  device.client->take_new_secret(device.now(now()), outputs);
  world_.devices.carry_out(device, outputs);
}

}  // namespace chasqui::sim
