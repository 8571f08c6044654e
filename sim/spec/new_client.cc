#include "sim/spec/new_client.h"

#include "core/base/digest.h"
#include "core/testing/client_driver.h"
#include "sim/spec/reading.h"

namespace chasqui::sim::spec {

void check_new_client(const State& state, testing::Nodes& cluster, const Login& login) {
  const Account& user = state.accounts.at(login.user);
  const std::string name = "a new client of " + user.handle() + ": ";
  Random random(blake2b_256(login.secret));
  std::map<ConversationId, std::map<Seq, client::Event>> received;
  testing::ClientDriver driver({user.id, DeviceId(login.id), login.secret, user.handle()}, {}, random,
                               [&](const client::Outputs& out) {
                                 for (const client::Happening& happening : out.happenings) {
                                   if (const auto* one = std::get_if<client::Received>(&happening))
                                     received[one->conversation][Seq(one->event.seq())] = one->event;
                                 }
                               });
  driver.start(cluster, true);
  for (int left = 150; left > 0; --left) {  // Nothing expires in the first second of a step.
    cluster.run_for(milliseconds(2));
    while (driver.step(cluster)) {
    }
  }
  const client::Client& client = driver.client();
  require(client.is_connected(), name, "it is not connected");
  for (const auto& [id, chat] : user.chats) {
    if (!chat.head) continue;
    require_equal(name + "settings", chat.settings, client.chat_settings(id));
    require(client.gate(id) == gate_of(state, user, id) && client.is_invitation(id) == chat.is_invitation, name,
            "the gate of ", id.hex(), " is wrong");
    require(client.unread(id).unread() == state.model.unread(id, user.id).messages, name, "the unread count of ",
            id.hex(), " is wrong");
    for (Seq seq(1); seq <= chat.head; seq = seq.next()) {
      const auto event = received[id].find(seq);
      const bool is_hidden = chat.hidden.contains(seq.value());
      require(client.is_hidden(id, seq) == is_hidden, name, "it disagrees on whether event ", seq.value(),
              " is hidden");
      if (event != received[id].end()) {
        require_equal(absl::StrCat(name, "event ", seq.value()), protocol_event(state, id, seq, user.id),
                      event->second);
      } else {
        require(is_hidden || !is_visible(state, id, seq, user.id) || state.model.is_deleted(id, seq), name,
                "it lacks event ", seq.value(), " of ", id.hex());
      }
    }
  }
  driver.hang_up(cluster);
}

}  // namespace chasqui::sim::spec
