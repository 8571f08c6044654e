// Why the certificate of a server was not accepted, in words for who meets it: another name, an authority that is not
// known, a date, and what to do about each.
//
//   verify_and_remember(context);                    // once, of a client's context
//   certificate_refusal(ssl, "localhost", ca_file)   // after a handshake that failed
//
// OpenSSL forgets a certificate that it refuses: what there is to say of it is kept with the connection.
#pragma once

#include <openssl/ssl.h>

#include <string>

namespace chasqui {

void verify_and_remember(SSL_CTX* context);

// Begins with "its certificate". Empty: none was refused. `host`: who was expected; `ca_file`: who was trusted, or
// empty for the system's authorities.
[[nodiscard]] std::string certificate_refusal(const SSL* ssl, const std::string& host, const std::string& ca_file);

}  // namespace chasqui
