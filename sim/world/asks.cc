#include "sim/world/asks.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/world/parts.h"
#include "sim/world/searches.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t pages_most = 5;              // that somebody scrolls back
constexpr std::uint64_t guessers_ppm = 30'000;       // of the times somebody asks for something
constexpr std::uint64_t searches_ppm = 250'000;      // likewise
constexpr std::uint32_t guesser_base = 0x90000000U;  // addresses of who guesses passwords
constexpr std::size_t looked_at_beside = 10;         // devices, for whom they show as there

// A name or none, a picture or none; now and then something that is refused.
client::SetProfile drawn_profile(Dice& dice) {
  client::SetProfile profile;
  const bool is_wrong = dice.chance(50'000);
  if (dice.chance(700'000)) {
    profile.set_name(dice.chance(150'000) ? "" : absl::StrCat(" Person ", dice.roll(0, 999)));
    if (is_wrong) profile.mutable_name()->push_back('\a');
  }
  if (!profile.has_name() || dice.chance(600'000)) {
    const auto letter = static_cast<char>(dice.roll(0, 127));
    const std::string picture(dice.roll(1, 5'000), letter);
    profile.set_picture(dice.chance(150'000) ? "" : (is_wrong ? "" : "\xff\xd8\xff") + picture);
  }
  return profile;
}

}  // namespace

// Mostly one that this device has seen; now and then a group, one that they have left, or the conversation of two
// others.
ConversationId Asks::drawn_conversation(const Device& device, std::uint64_t bits) const {
  if (device.left_group != ConversationId() && chance_ppm(another(bits, 6), 400'000)) return device.left_group;
  if (!device.seen.empty() && !chance_ppm(bits, 150'000)) {
    const auto at = static_cast<std::ptrdiff_t>(below(another(bits, 1), device.seen.size()));
    return std::next(device.seen.begin(), at)->first;
  }
  if (chance_ppm(another(bits, 2), 500'000)) {
    if (const ConversationId group = world_.groups.drawn(device, another(bits, 3)); group != ConversationId())
      return group;
  }
  const UserId one = world_.people.drawn_near(device, another(bits, 4));
  const UserId other = world_.people.drawn_near(device, another(bits, 5));
  return one && other ? ConversationId::direct(one, other) : ConversationId();
}

void Asks::ask(Device& device, const Item& item) {
  world_.findings.list_absences(device);
  for (std::size_t i = 1; device.watched.size() > 1 && i <= looked_at_beside; ++i) {
    world_.findings.list_absences(*world_.devices[(device.index + i * item.object) % world_.devices.size()]);
  }
  const std::uint64_t bits = noise(Concern::Asks, item.object, item.subject);
  if (chance_ppm(another(bits, 7), guessers_ppm)) {
    const std::uint64_t tries = 2 + below(another(bits, 8), 12);
    world_.logins.guess(*world_.nodes[device.node],
                        {absl::StrCat("person.", device.person), guesser_base + device.index, tries});
  }
  const ConversationId conversation = drawn_conversation(device, another(bits, 1));
  if (conversation == ConversationId()) return;
  const std::uint64_t more = another(bits, 2);
  const Now its_now = device.now(now());
  client::Client& client = *device.client;
  client::Outputs outputs;
  const std::uint64_t known = client.taken(conversation).value();
  // Now and then beyond what there is.
  const Seq seq(below(another(more, 1), known + 1 + (chance_ppm(another(more, 2), 100'000) ? 3 : 0)));
  if (chance_ppm(another(bits, 9), searches_ppm)) {
    (void)client.request(its_now, drawn_search(model(), conversation, another(bits, 10)), outputs);
    world_.traffic.asked();
    return world_.devices.carry_out(device, outputs);
  }
  std::uint64_t request = 0;
  switch (below(another(bits, 3), 12)) {
    case 0:
    case 1:
      request =
          client.history(its_now, conversation, seq, 1 + static_cast<std::uint32_t>(below(more, 30)), true, outputs);
      device.scrolling[request] = below(another(more, 3), pages_most);
      break;
    case 2: request = client.history(its_now, conversation, seq, 0, false, outputs); break;
    case 3:
    case 4:
    case 5: request = client.ask_receipts(its_now, conversation, seq, outputs); break;
    case 6: request = client.ask_marks(its_now, conversation, outputs); break;
    case 7:
    case 8: {
      const ConversationId group =
          conversation.is_group() ? conversation : world_.groups.drawn(device, another(more, 4));
      if (group == ConversationId()) return;
      request = client.describe_group(its_now, group, outputs);
      break;
    }
    case 9: {
      // Some are nobody's.
      const std::uint64_t person = below(more, world_.people.size() + 1 + world_.people.size() / 8);
      request = client.look_up(its_now, absl::StrCat("person.", person), outputs);
      break;
    }
    case 10: {
      const UserId user = world_.people.drawn_near(device, more);
      const UserId somebody = user ? user : UserId(1 + (more >> 12));
      request = chance_ppm(another(more, 5), 500'000) ? client.look_up(its_now, somebody, outputs)
                                                      : client.look_up_with_picture(its_now, somebody, outputs);
      break;
    }
    default: {
      Dice dice(more, Concern::Asks, item.subject);
      if (dice.chance(250'000)) {
        const DeviceId one(dice.roll(1, 4));  // which may be none
        const std::string name = absl::StrCat("phone of ", device.person);
        request = dice.chance(500'000) ? client.ask_devices(its_now, outputs)
                                       : client.name_device(its_now, one, name, outputs);
        break;
      }
      if (dice.chance(500'000)) {
        request = client.set_profile(its_now, drawn_profile(dice), outputs);
        break;
      }
      client::SetPrivacy settings;
      settings.set_presence(static_cast<client::Audience>(below(more, 3)));
      if (dice.chance(500'000)) settings.set_profile(static_cast<client::Audience>(dice.roll(0, 2)));
      request = client.set_privacy(its_now, settings, outputs);
    }
  }
  device.asked.insert(request);
  world_.traffic.asked();
  world_.devices.carry_out(device, outputs);
}

bool Asks::answered(Device& device, const client::Happening& happening, client::Outputs& more) const {
  return std::visit(
      [&]<class Answer>(const Answer& answer) {
        if constexpr (std::is_same_v<Answer, client::NamesAsked>) {
          look_up_names(device, answer, more);
          return true;
        } else if constexpr (requires { answer.request; }) {
          if (device.asked.erase(answer.request) == 0) return false;
          if constexpr (std::is_same_v<Answer, client::HistoryDone>) scroll_on(device, answer, more);
          if constexpr (std::is_same_v<Answer, client::LookupDone>) name_found(device, answer, more);
          return true;
        } else {
          return false;
        }
      },
      happening);
}

void Asks::scroll_on(Device& device, const client::HistoryDone& page, client::Outputs& more) const {
  const auto scrolled = device.scrolling.find(page.request);
  if (scrolled == device.scrolling.end()) return;
  const std::uint64_t pages = scrolled->second;
  device.scrolling.erase(scrolled);
  const auto conversation = ConversationId::parse(page.page.conversation());
  if (pages == 0 || !page.status.ok() || page.page.events().empty() || !conversation) return;
  const Seq first(page.page.events(0).seq());
  if (first <= Seq(1)) return;
  const std::uint64_t request = device.client->history(device.now(now()), *conversation, first, 20, true, more);
  device.scrolling[request] = pages - 1;
  device.asked.insert(request);
  world_.traffic.asked();
}

// Each place of the text is looked up under the longest of its names alone.
void Asks::look_up_names(Device& device, const client::NamesAsked& asked, client::Outputs& more) const {
  Device::Naming naming{asked.conversation, asked.outbox_seq, 0, {}};
  const std::uint64_t number = ++device.last_naming;
  for (const std::vector<std::string>& names : asked.handles) {
    const std::uint64_t request = device.client->look_up(device.now(now()), names.front(), more);
    device.asked.insert(request);
    device.looked_up[request] = number;
    ++naming.open;
    world_.traffic.asked();
  }
  device.namings[number] = std::move(naming);
}

void Asks::name_found(Device& device, const client::LookupDone& found, client::Outputs& more) const {
  const auto looked_up = device.looked_up.find(found.request);
  if (looked_up == device.looked_up.end()) return;
  const auto at = device.namings.find(looked_up->second);
  device.looked_up.erase(looked_up);
  Device::Naming& naming = at->second;
  if (found.status.ok()) naming.users.push_back(UserId(found.profile.user()));
  if (--naming.open > 0) return;
  device.client->name(device.now(now()), naming.conversation, naming.number, naming.users, more);
  device.namings.erase(at);
}

}  // namespace chasqui::sim
