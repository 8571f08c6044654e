// The server's certificate and key from their PEM files, as operators keep, copy and renew them: whatever is wrong with
// them is a sentence that says which file it is and what to do.
//
// Never asks at a terminal: a key with a pass phrase is refused.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "net/tls/expiry.h"

namespace chasqui {

// The certificate with its chain, and its key, into `context`. FailedPrecondition: others can read the key.
// InvalidArgument: a file cannot be used, or the two do not belong together.
[[nodiscard]] absl::Status use_certificate(SSL_CTX* context, const std::string& certificate_file,
                                           const std::string& key_file);

// Of the first certificate in a file that can be used. FailedPrecondition: by this machine's clock it is no longer
// valid, or not yet, and no client will accept it.
[[nodiscard]] absl::Status check_dates(const std::string& certificate_file);

[[nodiscard]] Expiry expiry_of(const X509* certificate);

// Returns the earliest expiry of the context's own certificate and its chain, or nullopt if it has no certificate.
[[nodiscard]] std::optional<Expiry> chain_expiry_of(SSL_CTX* context);

// As "2026-12-18 06:30 UTC".
[[nodiscard]] std::string date_text(const ASN1_TIME* time);
[[nodiscard]] std::string date_text_now();

}  // namespace chasqui
