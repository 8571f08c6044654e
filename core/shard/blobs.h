// Blobs of a conversation: which there are, and how many payloads name each.
//
// A blob is immutable bytes, known by their BLAKE2b-256. Its row says that a majority of the conversation's replicas
// hold them, so a message that names it is as safe as its text. What no payload names is kept for a day: the time in
// which somebody who has brought a file may still send the message.
#pragma once

#include <cstdint>
#include <optional>

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"

namespace chasqui::shard {

inline constexpr char no_files_yet[] =
    "files cannot be sent until all nodes of the cluster run this version: try again after the upgrade";
inline constexpr std::int64_t unnamed_kept_ms = std::int64_t{24} * 3'600 * 1'000;  // of log time
// When a blob goes that no payload names from then on.
[[nodiscard]] std::int64_t unnamed_until_ms(LogTime since);

// A group's picture, or none. What is shorter is an id from before there were blobs, of which nothing is known.
[[nodiscard]] bool is_blob(const ShardView& view, std::string_view picture);

// A client.Code, if the command names a blob that the conversation does not have.
[[nodiscard]] std::optional<std::uint32_t> refuse_blobs(const ShardView& view, const ConversationId& conversation,
                                                        const log::Send& command);
// `event`, made of that command, names its blobs from now on.
void name_blobs(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                client::Event& event, Effects& effects);

// Makes of a command's namings what they change in the blobs' rows.
void count_namings(const ShardView& view, Effects& effects);

}  // namespace chasqui::shard
