// Calls the HTTP API of node 1 in a test cluster. Requests are given in Protobuf text format.
#pragma once

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "core/api/routes.h"
#include "core/testing/nodes.h"
#include "google/protobuf/text_format.h"

namespace chasqui::testing::api_test {

using enum api::Operation;

// Without a login, the request comes from the admin socket.
inline CallId start(Nodes& world, const Login* login, api::Operation operation, const std::string& fields,
                    std::string key = {}) {
  std::shared_ptr<google::protobuf::Message> request(api::route_of(operation).request->New());
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, request.get()));
  const CallId id(1'000'000 + world.api_answers.size());
  world.api_answers[id].code = client::DEADLINE_EXCEEDED;
  const auto token = login != nullptr ? std::optional(proof_of(*login)) : std::nullopt;
  world.input(
      1, ApiCall{id, {}, static_cast<std::uint8_t>(operation), request, token, login == nullptr, std::move(key), ""});
  return id;
}

inline ApiAnswer call(Nodes& world, const Login* login, api::Operation operation, const std::string& fields,
                      std::string key = {}) {
  const ApiAnswer& answer = world.api_answers[start(world, login, operation, fields, std::move(key))];
  for (int i = 0; i < 1'000 && !answer.call; ++i) world.run_for(milliseconds(10));
  return answer;
}

template <class Response>
Response body(const ApiAnswer& answer) {
  EXPECT_EQ(answer.code, 0U) << answer.message;
  return answer.response ? dynamic_cast<const Response&>(*answer.response) : Response();
}

inline Login login_with(std::uint64_t user, const std::string& token) {
  constexpr DeviceId first{1};
  return {UserId(user), first, absl::HexStringToBytes(token.substr(token.rfind('.') + 1)), ""};
}

}  // namespace chasqui::testing::api_test
