#include "net/tls/certificate_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sodium.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <memory>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "net/tls/tls.h"

namespace chasqui {

namespace {

constexpr std::size_t file_bytes_max = 1 << 20;

// A file's content, which is wiped when it goes.
struct Pem {
  Pem() = default;
  Pem(Pem&&) = default;
  Pem& operator=(Pem&&) = default;
  ~Pem() { sodium_memzero(content.data(), content.size()); }
  std::string content;

  [[nodiscard]] bool has(std::string_view words) const { return content.find(words) != std::string::npos; }
  [[nodiscard]] std::unique_ptr<BIO, decltype(&BIO_free)> reader() const {
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";  // OpenSSL knows a line by its beginning
    std::string_view bytes = content;
    bytes.remove_prefix(bytes.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
    return {BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_free};
  }
};

absl::Status wrong(std::string what) {
  return absl::InvalidArgumentError(std::move(what));
}

absl::StatusOr<Pem> read_pem(const char* what, const std::string& path) {
  const std::unique_ptr<std::FILE, decltype(&std::fclose)> file(std::fopen(path.c_str(), "re"), std::fclose);
  Pem pem;
  pem.content.resize(file_bytes_max);
  const std::size_t bytes = file ? std::fread(pem.content.data(), 1, pem.content.size(), file.get()) : 0;
  if (!file || std::ferror(file.get()) != 0) {
    return wrong(absl::StrCat("cannot read the ", what, " ", path, ": ", std::strerror(errno)));
  }
  if (bytes == 0) {
    return wrong(absl::StrCat("the ", what, " ", path, " is empty: is it still being written?"));
  }
  pem.content.resize(bytes);
  if (!pem.has("-----BEGIN ")) {
    return wrong(
        absl::StrCat("the ", what, " ", path,
                     " is not a PEM file (it has no -----BEGIN ...----- line): convert it, for example with openssl ",
                     std::string_view(what) == "key" ? "pkey" : "x509", " -inform DER -in ", path));
  }
  return pem;
}

// OpenSSL asks at the terminal if there is no such function, and nobody is served meanwhile.
int refuse_to_ask(char* /*buffer*/, int /*size*/, int /*writing*/, void* was_asked) {
  *static_cast<bool*>(was_asked) = true;
  return -1;
}

absl::Status use_chain(SSL_CTX* context, const Pem& pem, const std::string& path) {
  const auto reader = pem.reader();
  const auto next = [&](auto read) {
    return std::unique_ptr<X509, decltype(&X509_free)>(read(reader.get(), nullptr, nullptr, nullptr), X509_free);
  };
  const auto first = next(PEM_read_bio_X509_AUX);
  if (!first && !pem.has("-----BEGIN CERTIFICATE") && !pem.has("-----BEGIN TRUSTED CERTIFICATE")) {
    return wrong(
        absl::StrCat("there is no certificate in ", path, ": check whether the certificate and key paths are swapped"));
  }
  if (!first || SSL_CTX_use_certificate(context, first.get()) != 1) {
    return wrong(absl::StrCat("cannot use the certificate ", path, ": ", tls_error_text(),
                              ". The file may be truncated or still being written"));
  }
  SSL_CTX_clear_chain_certs(context);
  ERR_clear_error();
  for (auto more = next(PEM_read_bio_X509); more; more = next(PEM_read_bio_X509)) {
    if (SSL_CTX_add0_chain_cert(context, more.get()) != 1) {
      return wrong(absl::StrCat("cannot use the certificate chain in ", path, ": ", tls_error_text()));
    }
    static_cast<void>(more.release());
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return wrong(absl::StrCat("the certificate chain in ", path, " is incomplete: ", tls_error_text(),
                              ". The file may be truncated or still being written"));
  }
  ERR_clear_error();
  return absl::OkStatus();
}

absl::Status use_key(SSL_CTX* context, const Pem& pem, const std::string& path, const std::string& certificate_file) {
  bool was_asked = false;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(pem.reader().get(), nullptr, refuse_to_ask, &was_asked), EVP_PKEY_free);
  if (was_asked) {
    ERR_clear_error();
    return wrong(absl::StrCat(
        "the key ", path, " has a passphrase, which the server cannot prompt for: remove it with `openssl pkey -in ",
        path, " -out NEW`, and make the new file readable only by its owner"));
  }
  if (!key && !pem.has("PRIVATE KEY-----")) {
    return wrong(
        absl::StrCat("there is no private key in ", path, ": check whether the certificate and key paths are swapped"));
  }
  if (!key) {
    return wrong(absl::StrCat("cannot use the key ", path, ": ", tls_error_text(),
                              ". The file may be truncated or still being written"));
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    return wrong(absl::StrCat("the key ", path, " does not match the certificate ", certificate_file, " (",
                              tls_error_text(), "): use the key that the certificate was issued for"));
  }
  return absl::OkStatus();
}

std::string as_text(const std::tm& utc) {
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M UTC", &utc)};
}

}  // namespace

absl::Status use_certificate(SSL_CTX* context, const std::string& certificate_file, const std::string& key_file) {
  if (absl::Status status = check_key_mode(key_file); !status.ok()) {
    return status;
  }
  const absl::StatusOr<Pem> certificate = read_pem("certificate", certificate_file);
  if (!certificate.ok()) {
    return certificate.status();
  }
  const absl::StatusOr<Pem> key = read_pem("key", key_file);
  if (!key.ok()) {
    return key.status();
  }
  ERR_clear_error();
  if (absl::Status status = use_chain(context, *certificate, certificate_file); !status.ok()) {
    return status;
  }
  return use_key(context, *key, key_file, certificate_file);
}

absl::Status check_dates(const std::string& certificate_file) {
  const absl::StatusOr<Pem> pem = read_pem("certificate", certificate_file);
  if (!pem.ok()) {
    return pem.status();
  }
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509_AUX(pem->reader().get(), nullptr, nullptr, nullptr), X509_free);
  if (!certificate) {
    return wrong(absl::StrCat("cannot use the certificate ", certificate_file, ": ", tls_error_text()));
  }
  const ASN1_TIME* from = X509_get0_notBefore(certificate.get());
  const ASN1_TIME* until = X509_get0_notAfter(certificate.get());
  if (X509_cmp_current_time(until) < 0) {
    return absl::FailedPreconditionError(absl::StrCat("the certificate expired on ", date_text(until), ": renew it"));
  }
  if (X509_cmp_current_time(from) > 0) {
    return absl::FailedPreconditionError(absl::StrCat("the certificate is not valid before ", date_text(from),
                                                      ", and this machine's clock reads ", date_text_now(),
                                                      ": check the clock"));
  }
  return absl::OkStatus();
}

Expiry expiry_of(const X509* certificate) {
  const auto unix_time = [](const ASN1_TIME* time) -> std::int64_t {
    std::tm utc{};
    return ASN1_TIME_to_tm(time, &utc) == 1 ? timegm(&utc) : 0;
  };
  const std::int64_t at_s = unix_time(X509_get0_notAfter(certificate));
  return {at_s, at_s - unix_time(X509_get0_notBefore(certificate))};
}

std::optional<Expiry> chain_expiry_of(SSL_CTX* context) {
  const X509* own = SSL_CTX_get0_certificate(context);
  if (own == nullptr) return std::nullopt;
  Expiry earliest = expiry_of(own);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (int i = 0; i < sk_X509_num(chain); i++)
    earliest = std::ranges::min(earliest, expiry_of(sk_X509_value(chain, i)), {}, &Expiry::at_s);
  return earliest;
}

std::string date_text(const ASN1_TIME* time) {
  std::tm utc{};
  return ASN1_TIME_to_tm(time, &utc) == 1 ? as_text(utc) : "an unreadable date";
}

std::string date_text_now() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  gmtime_r(&now, &utc);
  return as_text(utc);
}

}  // namespace chasqui
