#include "sim/spec/cleanup.h"

#include "core/base/keys.h"
#include "sim/spec/reading.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {

void check_cleanup(State& state, testing::Nodes& cluster) {
  for (int jumps = 4; jumps > 0; --jumps) {  // Each is below clock_jump_ms_max.
    cluster.set_wall_clock({cluster.now().wall.ms + day_ms * 2 / 3});
    cluster.run_for(seconds(70));
  }
  state.now_ms = cluster.now().wall.ms;
  erase_old_events(state);
  std::set<std::pair<ConversationId, std::string>> files;
  for (const auto& [id, conversation] : state.conversations) {
    const auto deletes_group = [](const Conversation::Event& event) {
      return event.payload.change().has_delete_group();
    };
    if (std::ranges::any_of(conversation.events, deletes_group)) continue;
    for (Seq seq(1); seq <= state.model.head(id); seq = seq.next()) {
      for (const client::Attachment& file : payload_of(state, id, seq).files().attachments())
        files.emplace(id, file.hash());
    }
  }
  cluster.node(1).write_rows();
  for (const auto& [bytes, value] : cluster.store(1).rows()) {
    using enum keys::Kind;
    const keys::Parsed key = keys::parse(bytes).value();
    require(key.kind != Expiry && key.kind != UnnamedBlob && key.kind != Feed && key.kind != Parked, "the work in row ",
            hex(bytes), " is never done");
    if (key.kind == Blob)
      require(files.erase({key.conversation, key.hash}) == 1, "a file that no message names stays in ",
              key.conversation.hex());
  }
  if (!files.empty()) throw Mismatch{"the file of a message has been released in " + files.begin()->first.hex()};
}

}  // namespace chasqui::sim::spec
