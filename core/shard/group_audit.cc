#include "core/shard/group_audit.h"

#include <string>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/records.h"

namespace chasqui::shard {

void audit_group_deletion(const Changer& by, Effects& effects) {
  CHASQUI_ASSERT(by.group != nullptr && !by.group->members().empty(), "a group is deleted only once");
  if (by.view.level() < levels::deletion_audit) return;
  records::Record record;
  records::Audit& entry = *record.mutable_audit();
  entry.set_time_ms(by.view.time().ms);
  entry.set_actor_id(by.user.value());
  entry.set_action("group.delete");
  entry.set_target(by.conversation.hex());
  entry.set_detail(by.group->title());
  const std::string id = time_ordered_prefix(entry.time_ms(), 0) + big_endian_64(xxh3_64(by.conversation.bytes()));
  effects.put(record_key(by.view.shard(), Table::Audit, id), serialize(record));
}

}  // namespace chasqui::shard
