// What the commands `backup list`, `verify`, `restore` and `prune` must find and leave.
#pragma once

#include "core/backup/verifier.h"
#include "sim/spec/backup/contents.h"

namespace chasqui::sim::spec::archive {

// Each kind of object is equally likely, however few there are of it. Recent objects are more likely than old ones.
[[nodiscard]] std::string choose_object(const MemoryDestination& destination, Dice& dice);
// Verifies the newest complete backup. Returns nullopt if there is no verdict.
std::optional<backup::Findings> verify(MemoryDestination& destination, Dice& dice);

// These need a destination without unrecorded damage.
void check_list(Cluster& cluster, Dice& dice);
void check_restores(Cluster& cluster, Dice& dice);
// Harms one object, runs the commands, and puts it back. The destination must be healthy.
void check_harmed_object(Cluster& cluster, Dice& dice);
// Requires that pruning has removed exactly what the remaining backups do not need.
void check_pruned(const Cluster& cluster, const Contents& before, std::uint64_t oldest);

}  // namespace chasqui::sim::spec::archive
