#include "net/peer/peer_dial.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/address.h"
#include "net/name_lookup.h"
#include "net/tls/connect_race.h"

namespace chasqui {

namespace asio = boost::asio;

namespace {

class Dial final : public PeerDial, public std::enable_shared_from_this<Dial> {
 public:
  Dial(asio::io_context& io, std::function<void(absl::StatusOr<Socket>)> done)
      : io_(io), timer_(io.get_executor()), done_(std::move(done)) {}

  void start(const std::string& host, const std::string& port, Duration timeout) {
    timer_.expires_after(std::chrono::nanoseconds(timeout.ns));
    timer_.async_wait([self = shared_from_this()](ErrorCode cancelled) {
      if (!cancelled) {
        self->finish(absl::UnavailableError("the connection attempt timed out"));
      }
    });
    ErrorCode error;
    const asio::ip::address address = asio::ip::make_address(host, error);
    if (!error) {
      return connect(with_port({address}, port));
    }
    question_ = NameLookup::of_system().ask(
        io_, host, [self = shared_from_this(), port](const ErrorCode& failed, const NameLookup::Addresses& found) {
          if (failed) {
            return self->finish(
                absl::UnavailableError(absl::StrCat("cannot resolve the host name: ", failed.message())));
          }
          self->connect(with_port(found, port));
        });
  }

  void cancel() override {
    done_ = nullptr;
    close();
  }

 private:
  void connect(ConnectRace::Endpoints endpoints) {
    if (!done_) {
      return;
    }
    race_ = ConnectRace::start(io_, std::move(endpoints),
                               [self = shared_from_this()](const ErrorCode& error, Socket socket) {
                                 if (!error) {
                                   return self->finish(std::move(socket));
                                 }
                                 self->finish(error == asio::error::connection_refused
                                                  ? absl::NotFoundError("no process is listening at that address")
                                                  : absl::UnavailableError(error.message()));
                               });
  }

  void finish(absl::StatusOr<Socket> result) {
    const auto done = std::exchange(done_, nullptr);
    close();
    if (done) {
      done(std::move(result));
    }
  }

  void close() {
    timer_.cancel();
    if (question_) {
      question_->cancel();
    }
    if (race_) {
      race_->cancel();
    }
  }

  asio::io_context& io_;
  std::shared_ptr<NameLookup::Question> question_;
  std::shared_ptr<ConnectRace> race_;
  Timer timer_;
  std::function<void(absl::StatusOr<Socket>)> done_;
};

}  // namespace

std::shared_ptr<PeerDial> dial_peer(asio::io_context& io, const std::string& host, const std::string& port,
                                    Duration timeout, std::function<void(absl::StatusOr<Socket>)> done) {
  auto dial = std::make_shared<Dial>(io, std::move(done));
  dial->start(host, port, timeout);
  return dial;
}

}  // namespace chasqui
