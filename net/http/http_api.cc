// Passes a request of the HTTP API to the server's owner.
#include <algorithm>
#include <string>
#include <utility>

#include "net/http/http.h"

namespace chasqui {

void HttpConnection::on_api_request(HttpRequest request) {
  using boost::beast::http::field;
  const std::string page(request[field::origin]);
  if (server_.is_named(page)) foreign_page_ = page;
  if (request.method() == boost::beast::http::verb::options && !foreign_page_.empty()) {
    return respond({204,
                    "",
                    "",
                    {{"Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE"},
                     {"Access-Control-Allow-Headers", "Authorization, Content-Type, Idempotency-Key"},
                     {"Access-Control-Max-Age", "86400"}}});
  }
  const std::string target(request.target());
  ApiRequest api{std::string(request.method_string()),
                 std::string(path_of(target)) + target.substr(std::min(target.find('?'), target.size())),
                 std::move(request.body())};
  api.authorization = std::string(request[field::authorization]);
  if (const auto key = request.find("Idempotency-Key"); key != request.end()) api.idempotency_key.emplace(key->value());
  api.origin = (stream_.is_tls() ? "https://" : "http://") + std::string(request[field::host]);
  api.address = client_of(request).for_limits();
  is_api_call_ = true;
  call_ = server_.new_call();
  server_.calls_.emplace(call_.value(), number());
  enter(Phase::Answering, ms(server_.config_.limits.http_answer_ms));
  server_.owner_.on_api_request(call_, std::move(api));
  read();  // to notice when the client disconnects
}

}  // namespace chasqui
