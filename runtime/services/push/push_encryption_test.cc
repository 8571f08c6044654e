// Checks the encryption against the example in section 5 of RFC 8291, and the validation of subscription keys.
#include "runtime/services/push/push_encryption.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound::push_encryption_test {

using ::testing::StartsWith;

constexpr const char* kP256dh =
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
constexpr const char* kAuth = "BTBZMqHH6r4Tts7J_aSIgg";

SubscriptionKeys device() {
  return parse_subscription_keys(kP256dh, kAuth).value();
}

TEST(PushEncryption, reproduces_the_example_of_the_rfc) {
  const KeyPair server{
      *decode_base64url("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"),
      *decode_base64url("BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8")};
  const auto body = encrypt_push_record("When I grow up, I want to be a watermelon", 0, device(), server,
                                        *decode_base64url("DGv6ra1nlYgDCS1FRnbzlw"));
  EXPECT_EQ(absl::WebSafeBase64Escape(body.value()),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
            "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
            "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN");
}

TEST(PushEncryption, padding_hides_the_length_and_never_exceeds_2744_bytes) {
  constexpr std::size_t overhead = 103;
  const auto encrypt = [](std::size_t size) { return encrypt_push(std::string(size, 'x'), device()); };
  EXPECT_EQ(encrypt(1).value().size(), 1024 + overhead);
  EXPECT_EQ(encrypt(1024).value().size(), 1024 + overhead);
  EXPECT_EQ(encrypt(1025).value().size(), 2048 + overhead);
  EXPECT_EQ(encrypt(2049).value().size(), 2744U);
  EXPECT_EQ(encrypt(2641).value().size(), 2744U);
  EXPECT_TRUE(absl::IsInvalidArgument(encrypt(2642).status()));
}

TEST(PushEncryption, each_message_has_a_new_salt_and_key) {
  const std::string first = encrypt_push("x", device()).value();
  const std::string second = encrypt_push("x", device()).value();
  EXPECT_NE(first.substr(0, 16), second.substr(0, 16));
  EXPECT_NE(first.substr(21, 65), second.substr(21, 65));
}

TEST(PushEncryption, keys_may_use_either_alphabet_with_or_without_padding) {
  for (const char* auth : {"BTBZMqHH6r4Tts7J_aSIgg==", "BTBZMqHH6r4Tts7J/aSIgg", " BTBZMqHH6r4Tts7J/aSIgg==\n"}) {
    const SubscriptionKeys keys = parse_subscription_keys(absl::Base64Escape(device().public_key), auth).value();
    EXPECT_EQ(keys.public_key, device().public_key);
    EXPECT_EQ(keys.auth_secret, device().auth_secret);
  }
}

TEST(PushEncryption, invalid_keys_are_refused_by_name) {
  const std::string point = device().public_key;
  for (const std::string& bad : {std::string(), std::string(1, '\0'), point.substr(0, 64) + "x", point + "x",
                                 "\x02" + point.substr(1, 32), "\x06" + point.substr(1)}) {
    EXPECT_THAT(parse_subscription_keys(absl::Base64Escape(bad), kAuth).status().ToString(),
                StartsWith("INVALID_ARGUMENT: keys.p256dh"));
  }
  for (const char* bad : {"", "!", "AAAA", kP256dh}) {
    EXPECT_THAT(parse_subscription_keys(kP256dh, bad).status().ToString(), StartsWith("INVALID_ARGUMENT: keys.auth"));
  }
}

}  // namespace chasqui::outbound::push_encryption_test
