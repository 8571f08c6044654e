// Reads `catalog/damage`, the record of what verifications have found.
#pragma once

#include "core/backup/operations.h"

namespace chasqui::backup {

// A record that is missing or damaged counts as empty.
Job read_damage_record(Lane& lane, format::Damage& damage);

// Removes the items about missing objects that are readable again. It tries a bounded number of objects.
Job drop_returned_objects(Lane& lane, format::Damage& damage);

}  // namespace chasqui::backup
