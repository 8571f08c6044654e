// The client for browsers (web/app), which a server has within itself: files by their path, compressed beforehand.
//
// What has a hash in its path may be kept for ever; everything else is asked for again, and answered 304 as long as it
// is the same. Each file comes with the policy that a browser must hold it to.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/problem.h"

namespace chasqui {

struct WebFile {
  std::string_view path;    // "/app.HASH.js"
  std::string_view type;    // Content-Type
  std::string_view tag;     // of its bytes
  std::string_view policy;  // Content-Security-Policy
  bool is_lasting = false;  // other bytes would have another path
  std::string_view plain;
  std::string_view gzip;  // empty: it gains nothing
  std::string_view brotli;
  bool is_shared = false;  // Pages of any origin may load it.
};

// Those of this program; none if it was built without (CHASQUI_WEB). They live as long as it does.
[[nodiscard]] std::span<const WebFile> embedded_web_files();

// `accepted`: Accept-Encoding. `known`: If-None-Match. nullopt: there is no such file.
[[nodiscard]] std::optional<HttpResponse> answer_web_file(std::span<const WebFile> files, std::string_view path,
                                                          std::string_view accepted, std::string_view known);

// Does a page of `origin` come from the very address that it now asks, `host`? Only an address in figures, or
// localhost, can say so: any other name may have been made to lead here by somebody else (DNS rebinding).
[[nodiscard]] bool is_own_page(std::string_view origin, std::string_view host, bool is_tls);
// May a page that was opened as `host`, which the operator has not named, connect? If not it is not worth opening: ""
// or what the person must do.
[[nodiscard]] std::string why_no_page(std::string_view host);

// A page's policy that lets it connect to these addresses, too.
[[nodiscard]] std::string policy_with(std::string policy, const std::vector<std::string>& addresses,
                                      const std::string& file_origin = {});

}  // namespace chasqui
