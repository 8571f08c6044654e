#include "net/peer/peer_tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/str_cat.h"
#include "net/tls/certificate_files.h"

namespace chasqui {

namespace {

absl::StatusOr<PeerName> name_in(const X509* certificate) {
  absl::StatusOr<PeerName> name = absl::InvalidArgumentError("the certificate does not identify a cluster node");
  void* extension = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(static_cast<GENERAL_NAMES*>(extension),
                                                                            GENERAL_NAMES_free);
  int uris = 0;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); i++) {
    int type = 0;
    const auto* value =
        static_cast<const ASN1_IA5STRING*>(GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type != GEN_URI) {
      continue;
    }
    uris++;
    const auto* bytes = reinterpret_cast<const char*>(ASN1_STRING_get0_data(value));
    name = parse_peer_uri(std::string(bytes, static_cast<std::size_t>(ASN1_STRING_length(value))));
  }
  if (uris > 1) {
    return absl::InvalidArgumentError("the certificate identifies more than one node");
  }
  return name;
}

std::string key_in(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (certificate == nullptr || X509_pubkey_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return {};
  return {digest.begin(), digest.begin() + size};
}

std::vector<X509*> trusted_by(SSL_CTX* context) {
  std::vector<X509*> certificates;
  const auto* trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); i++) {
    if (X509* certificate = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i)))
      certificates.push_back(certificate);
  }
  return certificates;
}

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;

}  // namespace

absl::StatusOr<std::shared_ptr<PeerTls>> PeerTls::make(const PeerName& self) {
  ERR_clear_error();
  std::shared_ptr<PeerTls> made(new PeerTls(SSL_CTX_new(TLS_method()), self));
  SSL_CTX* context = made->context_.get();
  if (context == nullptr) {
    return absl::InternalError(tls_error_text());
  }
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);  // every link proves itself anew
  SSL_CTX_set_max_early_data(context, 0);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return made;
}

absl::StatusOr<std::shared_ptr<PeerTls>> PeerTls::load_own(const Files& files, const std::string& authority,
                                                           const PeerName& self) {
  auto made = make(self);
  if (!made.ok()) return made;
  SSL_CTX* context = (*made)->context_.get();
  (*made)->known_ = Known::ByKey;
  const Bio text(BIO_new_mem_buf(authority.data(), static_cast<int>(authority.size())), BIO_free);
  while (X509* certificate = text ? PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr) : nullptr) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate);
    X509_free(certificate);
  }
  ERR_clear_error();  // of the end of that text
  if (absl::Status status = use_certificate(context, files.certificate, files.key); !status.ok()) return status;
  return made;
}

absl::StatusOr<std::shared_ptr<PeerTls>> PeerTls::load(const Files& files, const PeerName& self) {
  auto made = make(self);
  if (!made.ok()) return made;
  SSL_CTX* context = (*made)->context_.get();
  if (SSL_CTX_load_verify_file(context, files.ca.c_str()) != 1) {
    return absl::InvalidArgumentError(absl::StrCat("cannot use the CA certificate ", files.ca, ": ", tls_error_text()));
  }
  if (absl::Status status = use_certificate(context, files.certificate, files.key); !status.ok()) {
    return status;
  }
  const absl::StatusOr<PeerName> named = name_in(SSL_CTX_get0_certificate(context));
  if (!named.ok() || *named != self) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the certificate ", files.certificate, " must be issued for ", peer_uri(self), ", but it identifies ",
        named.ok() ? peer_uri(*named) : "no node", ": check cluster.id, node.id and cluster.certificate"));
  }
  return made;
}

SslPointer PeerTls::begin(int descriptor, Known other) const {
  SslPointer ssl(SSL_new(context_.get()));
  if (!ssl || SSL_set_fd(ssl.get(), descriptor) != 1) return nullptr;
  // What is wrong with its chain stays in the result, where name_of() finds it.
  const auto goes_on = [](int /*is_good*/, X509_STORE_CTX* /*chain*/) { return 1; };
  if (other == Known::ByKey) SSL_set_verify(ssl.get(), SSL_get_verify_mode(ssl.get()), goes_on);
  return ssl;
}

SslPointer PeerTls::accepting(int descriptor, Known other) const {
  SslPointer ssl = begin(descriptor, other);
  if (ssl) SSL_set_accept_state(ssl.get());
  return ssl;
}

SslPointer PeerTls::connecting(int descriptor, Known other) const {
  SslPointer ssl = begin(descriptor, other);
  if (ssl) SSL_set_connect_state(ssl.get());
  return ssl;
}

std::string PeerTls::key_of(SSL* ssl) {
  return key_in(SSL_get0_peer_certificate(ssl));
}

std::string PeerTls::key() const {
  return key_in(SSL_CTX_get0_certificate(context_.get()));
}

std::string PeerTls::authority() const {
  const Bio text(BIO_new(BIO_s_mem()), BIO_free);
  if (!text) return {};
  for (const X509* certificate : trusted_by(context_.get())) PEM_write_bio_X509(text.get(), certificate);
  std::string pem(BIO_ctrl_pending(text.get()), '\0');
  BIO_read(text.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

std::optional<Expiry> PeerTls::expiry() const {
  if (known_ == Known::ByKey) return std::nullopt;
  return chain_expiry_of(context_.get());
}

std::optional<Expiry> PeerTls::authority_expiry() const {
  const std::vector<X509*> trusted = trusted_by(context_.get());
  if (trusted.empty()) return std::nullopt;
  const auto rank = [own = SSL_CTX_get0_certificate(context_.get())](X509* authority) {
    return std::pair(X509_check_issued(authority, own) == X509_V_OK, expiry_of(authority).at_s);
  };
  return expiry_of(*std::ranges::max_element(trusted, {}, rank));
}

absl::Status PeerTls::verify_own() const {
  if (known_ == Known::ByKey) return absl::OkStatus();
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context_.get(), &chain);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  if (!check || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context_.get()),
                                    SSL_CTX_get0_certificate(context_.get()), chain) != 1) {
    return absl::InternalError(tls_error_text());
  }
  if (X509_verify_cert(check.get()) == 1) return absl::OkStatus();
  ERR_clear_error();
  return absl::FailedPreconditionError(
      absl::StrCat("cluster.certificate is not valid under cluster.ca (",
                   X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())),
                   "): check the clock, or renew the certificate as described in docs/operating/tls.md"));
}

absl::StatusOr<PeerName> PeerTls::name_of(SSL* ssl) {
  const X509* certificate = SSL_get0_peer_certificate(ssl);
  if (certificate == nullptr || SSL_get_verify_result(ssl) != X509_V_OK) {
    return absl::InvalidArgumentError("the peer did not present a certificate signed by this cluster's CA");
  }
  return name_in(certificate);
}

}  // namespace chasqui
