#include "net/http/descriptor_budget.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>

#include "net/http/server.h"
#include "net/testing/echo_server.h"
#include "net/testing/raw_client.h"

namespace chasqui {

TEST(DescriptorBudget, an_attachment_is_refused_when_no_descriptor_is_left_for_its_file) {
  testing::Echo owner{Limits()};
  ServerConfig config;
  config.has_files = true;
  config.descriptors = std::make_shared<DescriptorBudget>(16);
  boost::asio::io_context io;
  Server server(io, config, owner);
  ASSERT_TRUE(server.listen(*parse_endpoint("127.0.0.1:0")).ok());
  testing::RawClient client(server.endpoint().port());
  io.run_one();
  std::deque<DescriptorBudget::Claim> others;
  while (config.descriptors->has_room_for_file()) others.emplace_back(config.descriptors);
  EXPECT_EQ(others.size(), 15U) << "the connection holds one descriptor";

  client.send("HEAD /v1/uploads/1 HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_TRUE(testing::becomes([&] {
    io.poll();
    return client.receive(0);
  }));
  EXPECT_TRUE(client.in().starts_with("HTTP/1.1 503")) << client.in();
  EXPECT_NE(client.in().find("Retry-After: 2\r\n"), std::string::npos) << client.in();
  server.abort_all();
  io.poll();
}

}  // namespace chasqui
