#include "sim/world/gates.h"

#include "sim/world/parts.h"

namespace chasqui::sim {

void Gates::set(Device& device, const Item& item) {
  client::Outputs outputs;
  if (item.size > 2) {
    const std::uint64_t more = noise(Concern::Gates, item.object, item.size);
    client::SetPrivacy settings;
    settings.set_adds(static_cast<client::Audience>(item.size % 3));
    if (chance_ppm(more, 700'000)) settings.set_read_receipts(chance_ppm(another(more, 1), 400'000));
    if (chance_ppm(another(more, 2), 500'000))
      settings.set_profile(static_cast<client::Audience>(below(another(more, 3), 3)));
    (void)device.client->set_privacy(device.now(now()), settings, outputs);
    return world_.devices.carry_out(device, outputs);
  }
  // Mostly somebody they write to; now and then any other.
  const auto& contacts = plan_.contacts[device.person];
  const std::uint64_t bits = noise(Concern::Gates, item.object, static_cast<std::uint64_t>(item.at));
  UserId other = world_.people[contacts[item.object % contacts.size()]];
  if (chance_ppm(bits, 150'000)) other = world_.people.drawn_near(device, another(bits, 1));
  if (!other || other == device.credentials.user) return;
  const client::Gate gate = item.size == 0 ? client::OPEN : item.size == 1 ? client::BLOCKED : client::REQUEST;
  const std::uint64_t request = device.client->set_gate(device.now(now()), other, gate, outputs);
  // Numbers of a program; the next one counts anew.
  see(GateAsked{device.index, device.incarnation << 32 | request, other, gate == client::BLOCKED});
  world_.devices.carry_out(device, outputs);
}

}  // namespace chasqui::sim
