// Serves the requests of channel.h with a Device: one object for each channel. When it goes, its unfinished requests
// are forgotten; a message that was taken stays in the outbox.
#pragma once

#include <boost/json.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/device/device.h"
#include "cli/format/group_text.h"
#include "cli/format/receipts_text.h"
#include "cli/ipc/group_change.h"
#include "core/base/ids.h"

namespace chasqui::cli {

class Requests : public std::enable_shared_from_this<Requests> {
 public:
  using Reply = std::function<void(boost::json::object)>;

  static std::shared_ptr<Requests> create(boost::asio::io_context& io, Device& device, Reply reply);
  ~Requests();
  Requests(const Requests&) = delete;
  Requests& operator=(const Requests&) = delete;

  void handle(const boost::json::object& request);

 private:
  struct HistoryWalk;

  Requests(boost::asio::io_context& io, Device& device, Reply reply);
  void hear(const client::Happening& happening);
  void end_all(const absl::Status& why);

  // `with_files`: those of the request are still to be brought. `is_followed`: who asks wants to hear of uploads.
  void send(std::uint64_t id, const boost::json::object& request, bool with_files, bool is_followed);
  void take(std::uint64_t id, const ConversationId& to, client::Payload payload);
  void edit(std::uint64_t id, const ConversationId& conversation, const client::Payload& payload);
  // `files`: references of those that are still to be brought.
  void keep(std::uint64_t id, const ConversationId& to, const client::Payload& payload,
            std::vector<std::string> files = {});
  void say_upload(const UploadProgress& progress);
  void forward(std::uint64_t id, const boost::json::object& request);
  void place(std::uint64_t id, const boost::json::object& request);
  void send_on(std::uint64_t id, const ConversationId& to, const ConversationId& from, std::uint64_t seq);
  void send_on(std::uint64_t id, const ConversationId& to, const client::Event& event);
  // The event at `seq`, with the answer that it came with; nullptr: there is none, or the answer is an error.
  using OnEvent = std::function<void(const client::HistoryDone&, const client::Event*)>;
  void ask_event(const ConversationId& conversation, Seq seq, OnEvent done);
  void hide(std::uint64_t id, const boost::json::object& request);
  void hide_everywhere(std::uint64_t id, const ConversationId& conversation, Seq seq);
  bool hide_here(std::uint64_t id, const ConversationId& conversation, Seq seq);  // false: refused, and answered so
  void say_hidden(std::uint64_t id, const ConversationId& conversation, Seq seq);
  void say_if_hidden();
  void presence(std::uint64_t id, const boost::json::object& request);
  void say_presence(const client::Presence& presence);
  void privacy(std::uint64_t id, const boost::json::object& request);
  void profile(std::uint64_t id, const boost::json::object& request);
  void say_profile(std::uint64_t id, UserId user, bool with_picture);
  // requests_frame.cc
  void send_frame(std::uint64_t id, const boost::json::object& request);

  // requests_devices.cc
  void devices(std::uint64_t id, const boost::json::object& request);
  void device_changed(std::uint64_t id, const client::DeviceDone& done);
  void list_devices(std::uint64_t id);
  void say_devices(std::uint64_t id, const client::DevicesDone& done);
  // requests_receipts.cc
  void receipts(std::uint64_t id, const boost::json::object& request);
  void ask_receipts(std::uint64_t id, const ConversationId& conversation, Seq seq);
  void conversations(std::uint64_t id);
  void say_conversations(std::uint64_t id, const NamesOfUsers& names, const Device::TitlesOfGroups& titles);
  void watermarks(std::uint64_t id, const boost::json::object& request);
  void ask_watermarks(std::uint64_t id, const ConversationId& conversation);
  void set_gate(std::uint64_t id, const boost::json::object& request);
  void say_gate(const client::GateDone& done);
  void list_requests(std::uint64_t id);
  void list_requests_here(std::uint64_t id);
  void say_requests(std::uint64_t id, const std::vector<ConversationId>& waiting, const NamesOfUsers& handles,
                    const NamesOfUsers& names);
  // WHO, as Device::find() has it.
  using Found = Device::Found;
  void find(const std::string& who, Found done);
  // Once online, with the conversation that `request` names; if there is none, the reply says so.
  void with_conversation(std::uint64_t id, const boost::json::object& request,
                         std::function<void(Requests&, const ConversationId&)> then);
  // requests_group.cc
  void group(std::uint64_t id, const boost::json::object& body);
  void group_named(std::uint64_t id, const boost::json::object& body, std::optional<ConversationId> conversation);
  void change_group(std::uint64_t id, const ConversationId& conversation, const GroupAsk& ask);
  void describe_group(std::uint64_t id, const ConversationId& conversation, bool is_for_permissions,
                      const boost::json::object& body);
  // requests_invitations.cc
  void ask_server(const client::ClientFrame& frame, std::function<void(Requests&, const client::Response&)> then);
  void preview_object(const client::GroupPreview& preview, std::function<void(Requests&, boost::json::object)> then);
  void preview_group(std::uint64_t id, const ConversationId& group, const std::string& link);
  void decline_invitation(std::uint64_t id, const ConversationId& group);
  // Adds the titles and senders of the invitations from `at` on, and then replies.
  void say_invitations(std::uint64_t id, boost::json::array requests, std::size_t at);
  // requests_group.cc
  using Users = std::vector<UserId>;
  void with_users(std::vector<std::string> handles, Users found, std::function<void(absl::StatusOr<Users>)> done);
  void with_names(Users users, NamesOfUsers names, std::function<void(const NamesOfUsers&)> done);
  // What they call themselves; "": nothing that is known.
  void with_shown_names(Users users, NamesOfUsers names, std::function<void(const NamesOfUsers&)> done);
  // requests_settings.cc
  void with_settings(std::function<void(Requests&)> then);  // once the device's copy is current
  void add_nickname(UserId user, const char* member, boost::json::object& object) const;
  [[nodiscard]] boost::json::array settings_array() const;
  void nickname(std::uint64_t id, const boost::json::object& request);
  void set_nickname(std::uint64_t id, UserId user, const std::string& nickname);
  void serve_nickname(std::uint64_t id, const boost::json::object& request, bool is_offline);
  void list_nicknames(std::uint64_t id, bool is_offline);
  void say_nicknames(std::uint64_t id, Users users, bool is_offline);
  // requests_read.cc
  void history(std::uint64_t id, const boost::json::object& request);
  void ask_hidden(const std::shared_ptr<HistoryWalk>& walk);
  void ask_page(const std::shared_ptr<HistoryWalk>& walk);
  void on_page(const std::shared_ptr<HistoryWalk>& walk, const client::HistoryDone& done);
  void say_events(HistoryWalk& walk, const client::HistoryPage& page);
  void inbox(std::uint64_t id, const boost::json::object& request);
  void inbox_from_journal();
  void read_what_was_shown();
  void shown(const boost::json::object& request);
  void finish(std::uint64_t id);
  // `now`: with what it says since its last edit. `page`: of a history, which knows what is pinned; nullptr: it is
  // news. `edit`: the last one, if it is still to be asked for.
  void say_event(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                 const client::Event& now, const client::HistoryPage* page = nullptr, Seq edit = Seq());
  void describe_event(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                      const client::Event& now, bool is_pinned,
                      const std::shared_ptr<std::optional<boost::json::object>>& slot);
  void say_with_title(std::uint64_t id, const ConversationId& conversation, boost::json::object message,
                      const std::shared_ptr<std::optional<boost::json::object>>& slot);
  void say_news(std::uint64_t id, const ConversationId& conversation, const client::Event& event,
                const client::Event& now);
  void later(std::function<void()> go);
  // Replies that keep their order although some wait for a name.
  void say_in_order(boost::json::object reply);
  void say_ready();

  boost::asio::io_context& io_;
  Device& device_;
  Reply reply_;
  boost::asio::steady_timer offline_timer_{io_};  // of a request for nicknames
  int subscription_ = 0;
  int uploads_ = 0;                   // likewise
  std::set<std::uint64_t> followed_;  // ids of sends
  struct Unanswered {
    std::uint64_t id = 0;
    std::string link;  // that it makes
    client::About about = {};
  };
  void explain_refusal(const Unanswered& message, const client::SendRefused& refused);
  std::map<std::pair<ConversationId, OutboxSeq>, Unanswered> unanswered_;  // sends
  std::map<std::uint64_t, std::function<void(const client::GroupDescribed&)>> descriptions_;
  std::map<std::uint64_t, std::function<void(const client::HistoryDone&)>> pages_;
  std::map<std::uint64_t, std::function<void(const client::ReceiptsDone&)>> receipts_;
  std::map<std::uint64_t, std::function<void(const client::MarksDone&)>> marks_;
  struct Hiding {
    ConversationId conversation;
    Seq seq;
  };
  std::map<std::uint64_t, Hiding> hiding_;        // by their id here
  std::map<std::uint64_t, std::uint64_t> asked_;  // privacy: by the client's number, the id here
  struct Showing {                                // a profile that is set
    std::uint64_t id = 0;
    bool with_picture = false;
  };
  std::map<std::uint64_t, Showing> showing_;           // by the client's number
  std::map<std::uint64_t, std::uint64_t> of_devices_;  // by the client's number, the id here
  std::map<UserId, std::uint64_t> watched_;            // presence: the id here
  struct Gating {
    std::uint64_t id = 0;
    UserId user;
  };
  std::map<std::uint64_t, Gating> gating_;       // by the client's number
  std::map<std::string, ConversationId> found_;  // WHO, as typed
  std::map<std::string, std::vector<Found>> finding_;
  std::uint64_t inbox_id_ = 0;  // 0: nobody asked
  bool inbox_follows_ = false;
  bool inbox_reads_ = false;
  bool inbox_told_ = false;  // what the journal held was said: from then on what is received
  std::deque<std::shared_ptr<std::optional<boost::json::object>>> in_order_;  // empty ones wait
  ConversationId last_taken_;  // where finish() can ask a page, so that the marks are heard before
  Seq last_taken_seq_;
};

}  // namespace chasqui::cli
