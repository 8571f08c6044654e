#include "net/tls/certificate_refusal.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "net/tls/certificate_files.h"

namespace chasqui {

namespace {

struct Refused {
  int error = X509_V_OK;
  std::string names;  // whose it is
  std::string from;
  std::string until;
};

void free_refused(void* /*ssl*/, void* refused, CRYPTO_EX_DATA* /*data*/, int /*index*/, long /*long*/,
                  void* /*pointer*/) {
  delete static_cast<Refused*>(refused);
}

int refused_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, free_refused);
  return index;
}

// What a stranger has written there: never more than a name.
std::string name_text(const ASN1_STRING* value) {
  constexpr std::size_t bytes_max = 100;
  std::string name(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                   std::min(static_cast<std::size_t>(ASN1_STRING_length(value)), bytes_max));
  std::replace_if(name.begin(), name.end(), [](char c) { return c <= ' ' || c > '~'; }, '?');
  return name;
}

std::string address_text(const ASN1_STRING* value) {
  char text[INET6_ADDRSTRLEN] = "?";
  const int family = ASN1_STRING_length(value) == 4 ? AF_INET : AF_INET6;
  if (family == AF_INET || ASN1_STRING_length(value) == 16) {
    inet_ntop(family, ASN1_STRING_get0_data(value), text, sizeof text);
  }
  return text;
}

std::string names_of(const X509* certificate) {
  constexpr std::size_t names_max = 3;
  std::vector<std::string> found;
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names.get()); i++) {
    int type = 0;
    const auto* value =
        static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type == GEN_DNS) {
      found.push_back(name_text(value));
    } else if (type == GEN_IPADD) {
      found.push_back(address_text(value));
    }
  }
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int common_name = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (found.empty() && common_name >= 0) {
    found.push_back(name_text(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, common_name))));
  }
  if (found.size() > names_max) {
    found.resize(names_max);
    found.emplace_back("others");
  }
  return found.empty() ? "no host name" : absl::StrJoin(found, ", ");
}

int remember(int is_good, X509_STORE_CTX* store) {
  auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const X509* certificate = X509_STORE_CTX_get_current_cert(store);
  if (is_good != 0 || ssl == nullptr || SSL_get_ex_data(ssl, refused_index()) != nullptr) {
    return is_good;
  }
  auto refused = std::make_unique<Refused>();
  refused->error = X509_STORE_CTX_get_error(store);
  if (certificate != nullptr) {
    refused->names = names_of(certificate);
    refused->from = date_text(X509_get0_notBefore(certificate));
    refused->until = date_text(X509_get0_notAfter(certificate));
  }
  if (SSL_set_ex_data(ssl, refused_index(), refused.get()) == 1) {
    static_cast<void>(refused.release());
  }
  return is_good;
}

}  // namespace

void verify_and_remember(SSL_CTX* context) {
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, remember);
}

std::string certificate_refusal(const SSL* ssl, const std::string& host, const std::string& ca_file) {
  const auto* refused = ssl == nullptr ? nullptr : static_cast<const Refused*>(SSL_get_ex_data(ssl, refused_index()));
  if (refused == nullptr) {
    return "";
  }
  switch (refused->error) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return absl::StrCat("the server's certificate is for ", refused->names, ", not for ", host,
                          ": connect with a host name that the certificate lists, or get a certificate for ", host);
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return absl::StrCat("the server's certificate expired on ", refused->until, ", and this machine's clock reads ",
                          date_text_now(), ": if the clock is correct, ask the server's operator to renew it");
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::StrCat("the server's certificate is not valid before ", refused->from,
                          ", and this machine's clock reads ", date_text_now(), ": check the clock");
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return ca_file.empty()
                 ? "the server's certificate is signed by an unknown certificate authority (CA): if you trust that CA, "
                   "pass its certificate with --ca-file FILE"
                 : absl::StrCat("the server's certificate is not signed by a certificate authority (CA) in ", ca_file,
                                ": ask the server's operator for the correct CA certificate, and whether the server "
                                "sends its intermediate certificates");
    default:
      return absl::StrCat("the server's certificate was rejected: ", X509_verify_cert_error_string(refused->error),
                          ": ask the server's operator to renew it");
  }
}

}  // namespace chasqui
