// Uploads a few bytes to the attachments' bucket with a URL that the server has signed, exactly as a client does.
//
// The upload belongs to the user's chat with themselves, and is cancelled afterwards, so no message appears. The
// server's sweep of abandoned uploads removes the object.
#pragma once

#include <cstdint>

#include "cli/admin/doctor_report.h"
#include "cli/home/credentials.h"
#include "net/client/endpoint.h"

namespace chasqui::cli {

// The result never contains the signed URL.
[[nodiscard]] Diagnosis probe_signed_url(const net::Endpoint& server, const Login& login, std::uint32_t timeout_s);

}  // namespace chasqui::cli
