#include "net/turn_url.h"

#include <gtest/gtest.h>

namespace chasqui::net {
namespace {

TEST(TurnUrl, typed_urls_are_normalized_or_refused) {
  EXPECT_EQ(TurnUrl::parse(" TURN://Relay.example.org\r\n")->text(), "turn:relay.example.org:3478?transport=udp");
  EXPECT_EQ(TurnUrl::parse("turn:192.0.2.1:80?transport=tcp")->text(), "turn:192.0.2.1:80?transport=tcp");
  EXPECT_EQ(TurnUrl::parse("turns:[2001:db8::1]")->text(), "turns:[2001:db8::1]:5349?transport=tcp");
  for (const char* wrong : {"", "stun:example.org", "turn:", "turn:a:0", "turn:a:65536", "turn:user@a", "turn:[a]",
                            "turn:2001:db8::1", "turns:a?transport=udp", "turn:a:1?transport=sctp"})
    EXPECT_FALSE(TurnUrl::parse(wrong).ok()) << wrong;
}

}  // namespace
}  // namespace chasqui::net
