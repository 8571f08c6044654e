#include "net/peer/joining.h"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <fstream>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "net/peer/checked_message.h"
#include "net/peer/cluster_certificates.h"
#include "net/peer/node_report.h"
#include "net/peer/peer_dial.h"
#include "net/peer/peer_link.h"

namespace chasqui {
namespace {

class Asking final : private PeerLinkOwner {
 public:
  Asking(const JoinWord& word, peer::Join join, const PeerTls& own) : word_(word), own_(own) {
    join.set_word(word.secret);
    join.set_key(own.key());
    join.set_feature_level(levels::newest);
    *frame_.mutable_join() = std::move(join);
  }

  absl::StatusOr<Admission> ask(const PeerEndpoint& node) {
    const auto dial = dial_peer(io_, node.host, node.port, times_.hello, [this](absl::StatusOr<Socket> socket) {
      socket.ok() ? connected(*std::move(socket)) : end(absl::UnavailableError(socket.status().message()));
    });
    io_.run();
    return answer_;
  }

 private:
  void connected(Socket socket) {
    SslPointer ssl = word_.key.empty() ? nullptr : own_.connecting(socket.native_handle(), PeerTls::Known::ByKey);
    if (!ssl && !word_.key.empty()) return end(absl::InternalError(tls_error_text()));
    Limits unhurried;
    unhurried.socket_read_burst_bytes = wire::addressed_bytes_max;
    PeerLinkOwner& owner = *this;
    link_ = std::make_shared<PeerLink>(Stream(std::move(socket), std::move(ssl), unhurried), true, Address{},
                                       ProcessId(), times_, owner);
    link_->start();
  }

  void end(absl::StatusOr<Admission> answer) {
    answer_ = std::move(answer);
    if (link_) link_->abort();
    io_.stop();
  }

  // The secret goes to nobody else.
  void on_link_open(PeerLink& link) override {
    if (!word_.key.empty() && !absl::StartsWith(PeerTls::key_of(link.ssl()), word_.key)) {
      return end(
          absl::PermissionDeniedError("the node at that address did not issue this join token: use the address printed "
                                      "by `chasqui cluster invite`"));
    }
    link.expect_large_frames();
    link.say(frame_.SerializeAsString());
  }
  void on_link_joining(PeerLink& /*link*/, const peer::PeerFrame& frame) override {
    if (!frame.has_welcome()) return end(no_node());
    Admission admission{frame.welcome(), report_in(frame), frame.welcome().advice()};
    admission.welcome.clear_advice();
    end(std::move(admission));
  }
  void on_link_end(PeerLink& /*link*/, const absl::Status& why, const peer::PeerClosing& closing) override {
    if (closing.reason() == peer::PeerClosing::REFUSED) return end(absl::FailedPreconditionError(closing.why()));
    end(absl::IsAborted(why) || absl::IsUnavailable(why) ? why : no_node());
  }
  void on_link_hello(PeerLink& /*link*/, const peer::PeerHello& /*hello*/) override { end(no_node()); }

  static absl::Status no_node() {
    return absl::FailedPreconditionError(
        "that address is not the peer port of a node: use the address printed by `chasqui cluster invite`");
  }

  boost::asio::io_context io_;
  const JoinWord& word_;
  const PeerTls& own_;
  const PeerTimes times_;
  peer::PeerFrame frame_;
  std::shared_ptr<PeerLink> link_;
  absl::StatusOr<Admission> answer_ = absl::UnavailableError("the node did not respond");
};

}  // namespace

std::string JoinWord::text() const {
  return absl::BytesToHexString(secret + key);
}

absl::StatusOr<JoinWord> JoinWord::parse(std::string_view typed) {
  std::string digits(typed);
  std::erase_if(digits, [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); });
  const bool is_hex = digits.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
  if (!is_hex || (digits.size() != 2 * part_bytes && digits.size() != 4 * part_bytes)) {
    return absl::InvalidArgumentError(
        "invalid or incomplete join token: copy the full token printed by `chasqui cluster invite`");
  }
  const std::string bytes = absl::HexStringToBytes(digits);
  return JoinWord{bytes.substr(0, part_bytes), bytes.substr(part_bytes)};
}

absl::StatusOr<std::shared_ptr<PeerTls>> own_peer_tls(const std::string& directory, const peer::Welcome& member) {
  const std::string stem = directory + "/peer";
  const bool is_new = member.process() == 0 && ::access((stem + ".pem").c_str(), F_OK) != 0;
  if (absl::Status status = is_new ? make_own_certificate(stem) : absl::OkStatus(); !status.ok()) return status;
  return PeerTls::load_own({stem + ".pem", stem + ".key", ""}, member.authority(),
                           {member.cluster_name(), ProcessId(member.process())});
}

absl::StatusOr<peer::Welcome> read_member(const std::string& directory) {
  const std::string path = directory + "/MEMBER";
  if (::access(path.c_str(), F_OK) != 0) return absl::NotFoundError("this node has not joined a cluster");
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot read ", path, ": check the file's owner and permissions"));
  const std::string all(std::istreambuf_iterator<char>(file), {});
  peer::Welcome member;
  if (!parse_with_checksum(all, member) || member.process() == 0) {
    return absl::DataLossError(
        absl::StrCat(path, " is damaged: restore it, or remove this node from the cluster and join it again"));
  }
  return member;
}

absl::Status write_member(const std::string& directory, const peer::Welcome& member) {
  return write_private_file(directory, "MEMBER", with_checksum(member));
}

absl::StatusOr<Admission> ask_to_join(const PeerEndpoint& node, const JoinWord& word, peer::Join join,
                                      const PeerTls& own) {
  return Asking(word, std::move(join), own).ask(node);
}

}  // namespace chasqui
