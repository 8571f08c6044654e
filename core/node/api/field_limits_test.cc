// The table of the limits on request fields, and a field that a cluster with an older node cannot honour.
#include "core/api/field_limits.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"
#include "core/base/levels.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::field_limits_test {
namespace {

using google::protobuf::FieldDescriptor;
using Measure = api::FieldLimit::Measure;

// A row with a misspelled name would limit nothing.
TEST(FieldLimits, each_row_names_a_field_that_it_can_measure) {
  for (const api::FieldLimit& limit : api::field_limits()) {
    if (limit.message.empty()) continue;
    SCOPED_TRACE(std::string(limit.message) + "." + std::string(limit.field));
    const auto* type = api::SendRequest::descriptor()->file()->FindMessageTypeByName(std::string(limit.message));
    if (limit.message == "Keys") type = api::SetPushRequest::Keys::descriptor();
    ASSERT_NE(type, nullptr);
    const FieldDescriptor* field = type->FindFieldByName(std::string(limit.field));
    ASSERT_NE(field, nullptr);
    EXPECT_LE(limit.min.in(Limits()), limit.max.in(Limits()));
    if (limit.measure == Measure::Items) {
      EXPECT_TRUE(field->is_repeated());
    } else if (limit.measure == Measure::Value) {
      EXPECT_TRUE(field->type() == FieldDescriptor::TYPE_UINT32 || field->type() == FieldDescriptor::TYPE_UINT64);
    } else {
      EXPECT_EQ(field->type(), FieldDescriptor::TYPE_STRING);
    }
  }
}

TEST(FieldLimits, the_role_for_everyone_is_refused_while_a_leader_could_ignore_it) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  const auto created = body<api::Accepted>(call(world, &ana, create_group, "title: 'Team'"));
  const std::string fields = "conversation: '" + absl::BytesToHexString(created.conversation()) +
                             "' send: MEMBER edit: ADMIN add: ADMIN history_to_newcomers: true";
  EXPECT_EQ(call(world, &ana, set_group_permissions, fields + " mention_everyone: ADMIN").code, client::UNAVAILABLE);
  EXPECT_EQ(body<api::Accepted>(call(world, &ana, set_group_permissions, fields)).seq(), 2U);
}

}  // namespace
}  // namespace chasqui::testing::api_test::field_limits_test
