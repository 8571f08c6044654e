#include "core/shard/floor.h"

#include <string>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/wire/message_kinds.h"

namespace chasqui::shard {
namespace {

void pass_event(const client::Event& event, state::Floor& floor) {
  floor.set_seq(floor.seq() + 1);
  const std::string before = floor.chain().empty() ? std::string(bounds::digest_bytes, '\0') : floor.chain();
  // A checkpoint repairs the chain after a row that damage has taken from all replicas.
  floor.set_chain(event.chain().empty() ? std::string(view(blake2b_256(before, event.digest()))) : event.chain());
  if (event.seq() != 0) {
    floor.set_messages(event.messages());
    floor.set_withheld_from_lower(event.withheld_from_lower());
    floor.set_withheld_from_higher(event.withheld_from_higher());
  }
  if (std::cmp_equal(floor.links_size(), bounds::floor_links_kept)) {
    floor.mutable_links()->erase(floor.links().begin());
    floor.mutable_times_ms()->erase(floor.times_ms().begin());
  }
  floor.add_links(static_cast<std::uint32_t>(event.link()));
  floor.add_times_ms(event.withheld() ? 0 : event.time_ms());
}

// Whether it is the last message of the conversation, or the last that a member who has blocked the other can see.
bool is_last_message(const state::Header& header, const client::Event& event) {
  if (event.seq() == 0 || event.has_change() || !wire::is_message(event.about())) return false;
  const auto is_last_for = [&](int member, std::uint64_t withheld) {
    return member < header.members_size() && event.messages() > withheld &&
           event.messages() + header.members(member).withheld() == header.messages() + withheld;
  };
  return event.messages() == header.messages() || is_last_for(0, event.withheld_from_lower()) ||
         is_last_for(1, event.withheld_from_higher());
}

}  // namespace

bool outlives_floor(const client::Event& event) {
  const client::About::Kind kind = event.about().kind();
  return event.has_change() || kind == client::About::DELETION ||
         (event.erased_by() != 0 && kind != client::About::EDIT);
}

bool can_raise_floor(const state::Header& header, const client::Event& next) {
  return header.floor_seq() < header.retention_seq() && header.floor_seq() + 1 < header.head() &&
         !is_last_message(header, next);
}

void raise_floor(const ShardView& view, const ConversationId& conversation, state::Header& header, Effects& effects) {
  if (header.floor_seq() == header.retention_seq()) return;
  const std::uint64_t before = header.floor_seq();
  const state::Floor* stored = view.floor(conversation);
  state::Floor floor = stored == nullptr ? state::Floor() : *stored;
  floor.set_seq(before);  // They differ only if damage has taken the row.
  while (header.floor_seq() < before + bounds::expiries_per_command_max) {
    const Seq seq(header.floor_seq() + 1);
    const client::Event event = view.event(conversation, seq).value_or(client::Event());
    if (!can_raise_floor(header, event)) break;
    if (event.seq() != 0 && !outlives_floor(event)) {
      CHASQUI_MARK("event_row_deleted");
      effects.remove(keys::event(view.shard(), conversation, seq));
    }
    pass_event(event, floor);
    header.set_floor_seq(seq.value());
  }
  CHASQUI_ASSERT(floor.seq() == header.floor_seq(), "the header and the floor's row agree");
  if (floor.seq() > before) effects.put(keys::floor(view.shard(), conversation), std::move(floor));
}

}  // namespace chasqui::shard
