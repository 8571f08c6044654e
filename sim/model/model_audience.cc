// Who receives the events of a conversation, and who has no part in it.

#include "sim/model/model.h"

namespace chasqui::sim {
std::vector<UserId> Model::audience(const ConversationId& id, Seq seq) const {
  if (!id.is_group()) {
    std::vector<UserId> both{id.lower(), id.higher()};
    std::erase_if(both, [&](UserId user) { return !sees(id, user, seq); });
    return both;
  }
  const GroupModel* known = group(id);
  return known == nullptr ? std::vector<UserId>() : known->who_is_told(seq);
}

bool Model::is_stranger(const ConversationId& id, UserId user, DeviceId device) const {
  return !has_part(id, user) && !taken(id, user, device);
}

}  // namespace chasqui::sim
