// How an HTTP connection learns its client's address behind a proxy.
#include <boost/json.hpp>

#include "net/clock.h"
#include "net/http/http.h"
#include "net/http/proxy_protocol.h"

namespace chasqui {

bool HttpConnection::expects_proxy_header() const {
  return server_.config_.proxy_protocol && server_.config_.trusted_proxies.contains(address());
}

void HttpConnection::begin() {
  if (phase_ != Phase::Handshake) return;
  begun_ = mono_now();
  // Without TLS, on_read() sees an unexpected header. With TLS, it would look like any failed handshake.
  expects_proxy_header() || stream_.is_tls() ? read_proxy_header() : handshake();
}

// Peeks, because OpenSSL reads the bytes after the header directly from the socket.
void HttpConnection::read_proxy_header() {
  stream_.socket().async_receive(
      boost::asio::buffer(in_), Socket::message_peek, [self = shared_from_this()](ErrorCode error, std::size_t bytes) {
        error || self->phase_ != Phase::Handshake ? self->end() : self->on_proxy_bytes(bytes);
      });
}

void HttpConnection::on_proxy_bytes(std::size_t peeked) {
  if (!expects_proxy_header()) return rejects_proxy_header({in_.data(), peeked}) ? end() : handshake();
  const std::size_t consumed = proxy_header_.size();
  proxy_header_.append(in_.data(), peeked);
  const ProxyHeader header = parse_proxy_header(proxy_header_);
  if (header.state == ProxyHeader::State::Invalid) {
    server_.owner_.on_proxy_mismatch(ProxyMismatch::MissingProxyHeader, address());
    return end();
  }
  const bool is_complete = header.state == ProxyHeader::State::Complete;
  const std::size_t wanted = is_complete ? header.bytes - consumed : peeked;
  ErrorCode error;
  if (stream_.socket().receive(boost::asio::buffer(in_.data(), wanted), 0, error) != wanted) return end();
  if (!is_complete) return read_proxy_header();

  std::string().swap(proxy_header_);
  proxied_peer_ = header.client;
  if (header.client && !server_.config_.trusted_proxies.contains(*header.client) &&
      !server_.admits(without_loopback_exemption(*header.client))) {
    return end();
  }
  handshake();
}

bool HttpConnection::rejects_proxy_header(std::string_view first_bytes) {
  if (parse_proxy_header(first_bytes).state != ProxyHeader::State::Complete) return false;
  server_.owner_.on_proxy_mismatch(ProxyMismatch::UnexpectedProxyHeader, address());
  return true;
}

// For each request, because a proxy sends the requests of many clients over one connection.
HttpConnection::ClientAddress HttpConnection::client_of(const HttpRequest& request) {
  ClientAddress peer = proxied_peer_ ? ClientAddress{*proxied_peer_, "proxy-protocol", true} : ClientAddress{address()};
  const auto [first, last] = request.equal_range("X-Forwarded-For");
  if (first == last) return peer;
  const TrustedProxies& proxies = server_.config_.trusted_proxies;
  if (!proxies.contains(peer.address)) {
    server_.owner_.on_proxy_mismatch(ProxyMismatch::IgnoredForwardedFor, peer.address);
    peer.ignored_forwarded_for = true;
    return peer;
  }
  std::string hops;
  for (auto line = first; line != last; ++line) {
    if (line != first) hops += ',';
    hops.append(line->value().data(), line->value().size());
  }
  return {proxies.client_of(peer.address, hops), "x-forwarded-for", true};
}

HttpResponse HttpConnection::diagnostics(const HttpRequest& request) {
  const ClientAddress client = client_of(request);
  const TrustedProxies& proxies = server_.config_.trusted_proxies;
  ErrorCode ignored;
  boost::json::object body{{"client_address", address_text(client.address)},
                           {"client_is_trusted", proxies.contains(client.address)},
                           {"address_source", client.source},
                           {"peer_port", stream_.socket().remote_endpoint(ignored).port()},
                           {"peer_is_trusted", proxies.contains(address())},
                           {"ignored_forwarded_for", client.ignored_forwarded_for},
                           {"time_ms", now().wall.ms}};
  const BucketDiagnostics bucket = server_.owner_.bucket_diagnostics();
  if (!bucket.state.empty()) body["object_store"] = bucket.state;
  if (!bucket.direct_url.empty()) body["direct_url"] = bucket.direct_url;
  return {200, "application/json", boost::json::serialize(body), {}, false};
}

}  // namespace chasqui
