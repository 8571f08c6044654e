#include "net/tls/tls.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "net/tls/certificate_files.h"
#include "net/tls/certificate_refusal.h"

namespace chasqui {

namespace {

constexpr unsigned char alpn_http11[] = {8, 'h', 't', 't', 'p', '/', '1', '.', '1'};

int select_alpn(SSL* /*ssl*/, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                unsigned in_size, void* /*context*/) {
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, out_size, alpn_http11, sizeof alpn_http11, in, in_size) !=
      OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_ALERT_FATAL;  // it offers protocols, and none that we speak (RFC 7301)
  }
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

void restrict_protocol(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");  // of 1.2; those of 1.3 are all AEAD
  SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_IGNORE_UNEXPECTED_EOF);
}

bool is_ip_literal(const std::string& host) {
  in6_addr parsed{};
  return inet_pton(AF_INET, host.c_str(), &parsed) == 1 || inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

// An empty name is refused, because OpenSSL would then accept a certificate for any host.
bool expect_host(X509_VERIFY_PARAM* rules, const std::string& host) {
  if (is_ip_literal(host)) return X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) == 1;
  return !host.empty() && X509_VERIFY_PARAM_set1_host(rules, host.c_str(), host.size()) == 1;
}

SSL_CTX* new_context(const SSL_METHOD* method) {
  SSL_CTX* context = SSL_CTX_new(method);
  if (context == nullptr) {
    return nullptr;
  }
  restrict_protocol(context);
  SSL_CTX_set_mode(context,
                   SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return context;
}

}  // namespace

absl::Status check_key_mode(const std::string& file) {
  struct stat status{};
  if (stat(file.c_str(), &status) != 0) {
    return absl::InvalidArgumentError(absl::StrCat("cannot read the key ", file, ": ", std::strerror(errno)));
  }
  if ((status.st_mode & (S_IRWXO | S_IWGRP | S_IXGRP)) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the key ", file, " is accessible to other users (mode ", absl::Hex(status.st_mode >> 6 & 7),
                     absl::Hex(status.st_mode >> 3 & 7), absl::Hex(status.st_mode & 7), "): run chmod 600 ", file));
  }
  return absl::OkStatus();
}

std::string tls_error_text() {
  std::string text;
  for (unsigned long code = ERR_get_error(); code != 0; code = ERR_get_error()) {
    const char* reason = ERR_reason_error_string(code);
    absl::StrAppend(&text, text.empty() ? "" : "; ", reason != nullptr ? reason : "unknown TLS error");
  }
  return text.empty() ? "unknown TLS error" : text;
}

absl::StatusOr<std::shared_ptr<TlsContext>> TlsContext::server(const std::string& certificate_file,
                                                               const std::string& key_file) {
  ERR_clear_error();
  std::shared_ptr<TlsContext> made(new TlsContext(new_context(TLS_server_method())));
  SSL_CTX* context = made->context_.get();
  if (context == nullptr) {
    return absl::InternalError(tls_error_text());
  }
  if (absl::Status status = use_certificate(context, certificate_file, key_file); !status.ok()) {
    return status;
  }
  SSL_CTX_set_max_early_data(context, 0);
  SSL_CTX_set_alpn_select_cb(context, select_alpn, nullptr);
  // Tickets need no memory here; OpenSSL draws their key anew for each context, so a reload rotates it.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_timeout(context, 24 * 3600);
  return made;
}

absl::StatusOr<std::shared_ptr<TlsContext>> TlsContext::client(const std::string& ca_file) {
  ERR_clear_error();
  std::shared_ptr<TlsContext> made(new TlsContext(new_context(TLS_client_method())));
  SSL_CTX* context = made->context_.get();
  if (context == nullptr) {
    return absl::InternalError(tls_error_text());
  }
  const int loaded =
      ca_file.empty() ? SSL_CTX_set_default_verify_paths(context) : SSL_CTX_load_verify_file(context, ca_file.c_str());
  if (loaded != 1) {
    return absl::InvalidArgumentError(absl::StrCat("cannot load trusted CA certificates from ",
                                                   ca_file.empty() ? "the system trust store" : ca_file, ": ",
                                                   tls_error_text()));
  }
  verify_and_remember(context);
  SSL_CTX_set_alpn_protos(context, alpn_http11, sizeof alpn_http11);
  return made;
}

absl::Status TlsContext::apply_client_rules(SSL_CTX* foreign, const std::string& ca_file, const std::string& host) {
  const absl::StatusOr<std::shared_ptr<TlsContext>> own = client(ca_file);
  if (!own.ok()) return own.status();
  restrict_protocol(foreign);
  // This is SSL_CTX_set1_verify_cert_store without its C cast. A verification store overrides the context's ordinary
  // store, so the certificates and flags that the library adds to that one, before or after this call, do not count.
  X509_STORE* const trusted = SSL_CTX_get_cert_store((*own)->context_.get());
  if (SSL_CTX_ctrl(foreign, SSL_CTRL_SET_VERIFY_CERT_STORE, 1, trusted) != 1 ||
      !expect_host(SSL_CTX_get0_param(foreign), host)) {
    return absl::InternalError(absl::StrCat("cannot initialize OpenSSL: ", tls_error_text()));
  }
  return absl::OkStatus();
}

std::optional<Expiry> TlsContext::expiry() const {
  return chain_expiry_of(context_.get());
}

SslPointer TlsContext::accepting(int descriptor) const {
  SslPointer ssl(SSL_new(context_.get()));
  if (!ssl || SSL_set_fd(ssl.get(), descriptor) != 1) return nullptr;
  SSL_set_accept_state(ssl.get());
  return ssl;
}

SslPointer TlsContext::connecting(int descriptor, const std::string& host) const {
  SslPointer ssl(SSL_new(context_.get()));
  if (!ssl || SSL_set_fd(ssl.get(), descriptor) != 1) return nullptr;
  SSL_set_connect_state(ssl.get());
  if (!expect_host(SSL_get0_param(ssl.get()), host)) return nullptr;
  // What SSL_set_tlsext_host_name does, without its C cast. The library copies the name.
  const bool is_named =
      is_ip_literal(host) || SSL_ctrl(ssl.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                                      const_cast<char*>(host.c_str())) == 1;
  return is_named ? std::move(ssl) : nullptr;
}

}  // namespace chasqui
