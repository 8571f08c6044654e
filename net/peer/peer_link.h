// One connection between two processes of a cluster, from the TLS handshake to its end: bytes in, frames out, both
// ways.
//
// What is said in which order: the one that dialled says hello, the other answers with its own, the first confirms with
// a ping; then frames go both ways. A link counts on the side that was dialled only when it is confirmed, so that a
// hello which lay in a paused process's backlog takes nobody's place. Who may speak, and what follows, is decided by
// its owner (peer_links.h). A link with lanes is confirmed in the other direction (lane_setup.h).
//
// Dead is: nothing heard for `dead` after something was said. After a quarter of it a ping asks; a link where nobody
// has anything to say is asked as well. A backlog that still shrinks is life: a slow line is not a dead one.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/wire/addressed.h"
#include "core/wire/frames.h"
#include "net/address.h"
#include "net/peer/detached_connection.h"
#include "net/peer/node_report.h"
#include "net/peer/peer_hello.h"
#include "net/peer/peer_queue.h"
#include "net/tls/stream.h"

namespace chasqui {

struct PeerTimes {
  Duration hello = seconds(3);        // from the socket to a link that stands
  Duration dead = seconds(2);         // unanswered
  Duration quiet = seconds(2);        // nothing heard, though nothing was said: ask
  Duration idle = seconds(60);        // no frame either way: closed
  Duration look = milliseconds(250);  // how often all this is looked at
  Duration retry_base = milliseconds(50);
  Duration retry_cap = seconds(2);
  Duration refusals_told = seconds(60);  // a line in the log for each cause and address, at most so often
};

class PeerLink;

// Called from handlers; each may end any link, also the one it is about.
class PeerLinkOwner {
 public:
  virtual void on_link_open(PeerLink& /*link*/) {}  // TLS stands; one that was dialled says hello now
  virtual void on_link_hello(PeerLink& /*link*/, const peer::PeerHello& /*hello*/) {}
  // Instead of a hello: a join request, or a welcome.
  virtual void on_link_joining(PeerLink& /*link*/, const peer::PeerFrame& /*frame*/) {}
  virtual void on_link_confirmed(PeerLink& /*link*/) {}
  virtual void on_link_generations(PeerLink& /*link*/, const peer::StoreGenerations& /*its*/) {}
  virtual void on_link_report(PeerLink& /*link*/, const peer::NodeReport& /*report*/) {}
  virtual void on_link_frame(PeerLink& /*link*/, const wire::PeerAddress& /*address*/, std::string /*frame*/) {}
  virtual void on_link_writable(PeerLink& /*link*/) {}  // what was to be written has left
  // The last call. `why`: Unavailable: the network or the other side's end; InvalidArgument and DataLoss: what it sent
  // is no link's; Aborted: the other side closed for a reason, which is said.
  virtual void on_link_end(PeerLink& link, const absl::Status& why, const peer::PeerClosing& closing) = 0;

 protected:
  ~PeerLinkOwner() = default;
};

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  PeerLink(Stream stream, bool dialled, const Address& address, ProcessId self, const PeerTimes& times,
           PeerLinkOwner& owner);
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void start();
  // Instead of start(), for a connection that was authenticated as `process` and then detached.
  void resume(ProcessId process);
  // A frame of the link itself, before what waits in queues.
  void say(std::string_view frame);
  // The other side's hello was good: it may send large frames from now on.
  void trust(const PeerIdentity& who);
  void expect_large_frames() { splitter_.raise_limit(wire::addressed_bytes_max); }        // before that: a welcome
  [[nodiscard]] bool asks_to_join() { return !std::exchange(has_asked_to_join_, true); }  // false: it did before
  // Restarts the hello's timeout, which then runs until the next frame arrives and confirms the link.
  void await_confirmation();
  // From on_link_open(): reads nothing, so that the peer's frames stay in the socket until detach().
  void park() { state_ = State::Parked; }
  // Gives the connection away, and calls its owner no more. Call it after park(), or from on_link_hello().
  [[nodiscard]] DetachedConnection detach();
  // If this is false on an established link, on_link_writable() follows.
  [[nodiscard]] bool can_write() const { return writing_.empty() && state_ == State::Greeted; }
  void write(const std::vector<PeerMail>& mails);  // as one piece; requires can_write()
  // Says why, closes within a second, and calls its owner no more.
  void finish(peer::PeerClosing::Reason reason, std::string_view why, std::uint32_t lost_epoch = 0);
  // At once; calls its owner no more.
  void abort();
  // Closes immediately, and calls on_link_end() unless the link was already finished or aborted.
  void end(absl::Status why, const peer::PeerClosing& closing = {});

  [[nodiscard]] bool is_dialled() const { return dialled_; }
  [[nodiscard]] ProcessId process() const { return process_; }  // 0: it has not said, or not well
  [[nodiscard]] std::uint32_t level() const { return level_; }  // that the other side's program applies
  [[nodiscard]] const Address& address() const { return address_; }
  [[nodiscard]] SSL* ssl() const { return stream_.ssl(); }
  [[nodiscard]] bool has_heard() const { return heard_anything_; }
  [[nodiscard]] std::optional<Endpoint> remote_endpoint();  // nullopt: the connection was reset
  [[nodiscard]] MonoTime last_received_frame() const { return got_frame_; }
  [[nodiscard]] std::uint64_t echoed() const { return echoed_; }  // the last challenge that a ping has repeated

 private:
  enum class State { Opening, Greeting, Parked, Greeted, Finishing, Ended };

  void read();
  void on_bytes(std::size_t bytes);
  void take(std::string body);
  void take_own(const std::string& body);  // a frame of the link itself
  [[nodiscard]] static bool is_closing(const std::string& body);
  void write_some();
  void look();
  [[nodiscard]] absl::Status check(MonoTime now);
  [[nodiscard]] std::uint64_t acknowledged_bytes();
  void close();

  Stream stream_;
  const bool dialled_;
  const Address address_;
  const ProcessId self_;
  const PeerTimes times_;
  PeerLinkOwner* owner_;
  Timer timer_;
  State state_ = State::Opening;
  ProcessId process_;
  std::uint32_t level_ = levels::first;
  bool is_confirmed_ = false;
  bool heard_anything_ = false;
  bool has_asked_to_join_ = false;
  wire::FrameSplitter splitter_{hello_bytes_max};
  std::array<char, 64 * 1024> in_;
  std::string own_;      // frames of the link itself that wait
  std::string writing_;  // of which `written_` bytes have left
  std::size_t written_ = 0;
  MonoTime begun_;
  MonoTime asked_ = MonoTime::never();  // since when something is out that was not followed by anything heard
  bool has_pinged_ = false;             // since asked_
  std::uint64_t plain_written_ = 0;     // bytes, in all
  std::uint64_t acknowledged_ = 0;      // when last looked at
  MonoTime got_frame_;
  std::uint64_t echoed_ = 0;
};

}  // namespace chasqui
