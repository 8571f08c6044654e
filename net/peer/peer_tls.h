// Mutual TLS between the processes of a cluster: 1.3 only, an authority of the cluster's own, and certificates that
// name the cluster and one process in their subject alternative name, as the URI chasqui://CLUSTER/node/N.
//
// The handshake proves that the other side has a certificate of the same authority; name_of() says whose. A process
// that has joined is known by its key instead, which the cluster map names: key_of() must be compared with that.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "net/peer/peer_name.h"
#include "net/tls/tls.h"

namespace chasqui {

class PeerTls {
 public:
  struct Files {
    std::string certificate;
    std::string key;
    std::string ca;
  };
  // InvalidArgument: a file cannot be read, the key is another one's, or the certificate does not name `self`.
  // FailedPrecondition: others can read the key.
  static absl::StatusOr<std::shared_ptr<PeerTls>> load(const Files& files, const PeerName& self);

  // Of a process that is known by its key. `authority`: of the others, as PEM, or empty; `files.ca` is not read.
  static absl::StatusOr<std::shared_ptr<PeerTls>> load_own(const Files& files, const std::string& authority,
                                                           const PeerName& self);

  enum class Known : std::uint8_t {
    ByAuthority,  // any other certificate fails the handshake
    ByKey,        // it may: the handshake proves only that the other side has the key that it shows
  };
  [[nodiscard]] SslPointer accepting(int descriptor, Known other = Known::ByAuthority) const;
  [[nodiscard]] SslPointer connecting(int descriptor, Known other = Known::ByAuthority) const;
  [[nodiscard]] static std::string key_of(SSL* ssl);  // SHA-256 of the other side's public key; empty: it showed none
  [[nodiscard]] std::string key() const;              // and of our own
  [[nodiscard]] std::string authority() const;        // as PEM
  // Of the other side, once the handshake is done. InvalidArgument: its certificate names no process of a cluster.
  [[nodiscard]] static absl::StatusOr<PeerName> name_of(SSL* ssl);
  [[nodiscard]] const PeerName& self() const { return self_; }

  // Returns the Unix time at which this process's certificate or a part of its chain expires. Returns nullopt for a
  // process that is known by its key, because its peers ignore the dates.
  [[nodiscard]] std::optional<Expiry> expiry() const;
  // Returns the Unix time at which the CA expires, or nullopt if none is trusted. Of several trusted CAs, the issuer of
  // this process's certificate counts. If none is the issuer, the CA that expires last counts.
  [[nodiscard]] std::optional<Expiry> authority_expiry() const;
  // Returns FailedPrecondition if a peer that trusts the same CAs would reject this process's certificate now.
  [[nodiscard]] absl::Status verify_own() const;

 private:
  PeerTls(SSL_CTX* context, PeerName self) : context_(context), self_(std::move(self)) {}
  static absl::StatusOr<std::shared_ptr<PeerTls>> make(const PeerName& self);
  [[nodiscard]] SslPointer begin(int descriptor, Known other) const;

  std::unique_ptr<SSL_CTX, SslFree> context_;
  PeerName self_;
  Known known_ = Known::ByAuthority;  // how peers identify this process
};

}  // namespace chasqui
