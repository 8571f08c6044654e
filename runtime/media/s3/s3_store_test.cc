#include "runtime/media/s3/s3_store.h"

#include <gtest/gtest.h>

#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "net/transfer_time.h"
#include "runtime/media/s3/s3_keys.h"
#include "runtime/media/s3/s3_retry.h"
#include "runtime/media/s3/s3_xml.h"

namespace chasqui::s3_store_test {
namespace {

// The examples of Amazon's documentation ("Authenticating Requests: Using the Authorization Header").
const char* const nothing = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

std::string signature(S3Request request) {
  request.fields["host"] = "examplebucket.s3.amazonaws.com";
  request.fields["x-amz-date"] = "20130524T000000Z";
  request.fields.try_emplace("x-amz-content-sha256", nothing);
  const S3Keys keys{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const std::string field = s3_authorization(request, keys, "us-east-1");
  EXPECT_TRUE(field.starts_with("AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request"));
  return field.substr(field.size() - 64);
}

TEST(S3Signature, of_a_url_is_what_amazon_says_of_its_own_example) {
  const S3Keys keys{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const S3Request request{"GET", "/test.txt", "", {{"host", "examplebucket.s3.amazonaws.com"}}};
  EXPECT_TRUE(s3_signed_query(request, "20130524T000000Z", 86'400, keys, "us-east-1")
                  .ends_with("&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404"));
}

TEST(S3Signature, is_what_amazon_says_of_its_own_examples) {
  EXPECT_EQ(signature({"GET", "/test.txt", "", {{"range", "bytes=0-9"}}}),
            "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  EXPECT_EQ(signature({"PUT",
                       "/test%24file.text",
                       "",
                       {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                        {"x-amz-content-sha256", "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072"},
                        {"x-amz-storage-class", "REDUCED_REDUNDANCY"}}}),
            "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  EXPECT_EQ(signature({"GET", "/", "max-keys=2&prefix=J", {}}),
            "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

std::string shown(const char* typed) {
  const auto address = S3Address::parse(typed);
  if (!address.ok()) return std::string(address.status().message());
  return absl::StrCat(address->origin, " ", address->host, " ", address->path);
}

TEST(S3Address, may_be_typed_as_people_paste_it) {
  EXPECT_EQ(shown("https://s3.example.org/chat"), "https://s3.example.org s3.example.org /chat");
  EXPECT_EQ(shown(" HTTPS://S3.Example.org:443/chat/ \r\n"), "https://s3.example.org s3.example.org /chat");
  EXPECT_EQ(shown("http://127.0.0.1:9000/chat"), "http://127.0.0.1:9000 127.0.0.1:9000 /chat");
  EXPECT_EQ(shown("https://chat.s3.eu-west-1.amazonaws.com"),
            "https://chat.s3.eu-west-1.amazonaws.com chat.s3.eu-west-1.amazonaws.com ");
}

TEST(S3Address, that_is_wrong_is_told_what_is_right) {
  EXPECT_NE(shown("s3.example.org/chat").find("must begin with https://"), std::string::npos);
  EXPECT_NE(shown("https://").find("must contain a valid host"), std::string::npos);
  EXPECT_NE(shown("https://id:secret@s3.example.org/chat").find("media.object_store_keys"), std::string::npos);
  EXPECT_NE(shown("https://s3.example.org/chat/files").find("media.object_store_prefix"), std::string::npos);
  EXPECT_NE(shown("https://s3.example.org/chat?x=1").find("only a bucket name"), std::string::npos);
}

TEST(S3Keys, are_two_lines_however_they_were_saved) {
  for (const char* typed : {"id\nse/cret+=", "id\r\nse/cret+=\r\n", "\xef\xbb\xbf  id  \r\n\r\n\tse/cret+= \n\n"}) {
    const auto keys = parse_s3_keys(typed, "keys");
    ASSERT_TRUE(keys.ok()) << keys.status();
    EXPECT_EQ(keys->id, "id");
    EXPECT_EQ(keys->secret, "se/cret+=");
  }
}

TEST(S3Keys, that_are_none_are_refused_without_being_shown) {
  for (const char* typed : {"", "id", "id\nsecret\ntoken\nmore", "key = secret\n",
                            "id\ns\xc3\xa9"
                            "cret"}) {
    const auto keys = parse_s3_keys(typed, "/etc/keys");
    ASSERT_FALSE(keys.ok()) << typed;
    EXPECT_NE(keys.status().message().find("/etc/keys has"), std::string::npos) << keys.status();
    EXPECT_EQ(keys.status().message().find("cret\n"), std::string::npos) << keys.status();
  }
}

TEST(S3Store, reads_names_out_of_a_list) {
  const std::string list =
      "<?xml version=\"1.0\"?><ListBucketResult><Name>chat</Name><Prefix>a/</Prefix><IsTruncated>false</IsTruncated>"
      "<Contents><Key>a/1</Key><Size>5</Size></Contents><Contents><Key>a/2</Key></Contents></ListBucketResult>";
  EXPECT_EQ(parse_s3_listing(list).value().names, (std::vector<std::string>{"a/1", "a/2"}));
  EXPECT_FALSE(parse_s3_listing(list).value().is_truncated);
  EXPECT_TRUE(parse_s3_listing("<ListBucketResult/>").value().names.empty());
}

TEST(S3Xml, a_broken_listing_is_not_an_empty_bucket) {
  for (const char* body : {"", "<ListBucketResult><Contents><Key>a", "<html/>", "<ListAllMyBucketsResult/>"}) {
    EXPECT_FALSE(parse_s3_listing(body).has_value()) << body;
  }
}

TEST(S3Xml, entities_and_cdata_are_decoded) {
  const ObjectPage page = parse_s3_listing(
                              "<ListBucketResult><IsTruncated>true</IsTruncated>"
                              "<NextContinuationToken>a&amp;b&#x3d;</NextContinuationToken></ListBucketResult>")
                              .value();
  EXPECT_TRUE(page.is_truncated);
  EXPECT_EQ(page.next_token, "a&b=");
  const S3Error error = parse_s3_error("<Error><Code>SlowDown</Code><Message><![CDATA[a < b]]></Message></Error>");
  EXPECT_EQ(error.code, "SlowDown");
  EXPECT_EQ(error.message, "a < b");
}

TEST(S3Xml, only_a_result_confirms_a_copy) {
  EXPECT_TRUE(is_s3_copy_result("  <?xml version=\"1.0\"?>  <CopyObjectResult><ETag>e</ETag></CopyObjectResult>"));
  for (const char* body : {"", "<?xml version=\"1.0\"?>  ", "<CopyObjectResult><ETag>", "<html/>", "<Error/>"})
    EXPECT_FALSE(is_s3_copy_result(body)) << body;
}

TEST(WriteTimeout, a_store_may_be_silent_for_longer_once_it_has_a_large_object) {
  constexpr std::uint64_t size_bytes = 500'000'000;
  const MonoTime start;
  WriteTimeout timeout(start, seconds(60), size_bytes, size_bytes);
  EXPECT_TRUE(timeout.has_expired(start + seconds(61), 0, 0));
  EXPECT_FALSE(timeout.has_expired(start + seconds(100), size_bytes, 0));
  EXPECT_FALSE(timeout.has_expired(start + seconds(660), size_bytes, 0));
  EXPECT_TRUE(timeout.has_expired(start + seconds(661), size_bytes, 0));
  EXPECT_FALSE(timeout.has_expired(start + seconds(661), size_bytes, 1));
}

TEST(S3Keys, a_long_session_token_is_never_truncated) {
  const std::string token(8'000, 't');
  EXPECT_EQ(parse_s3_keys("id\r\nsecret\r\n" + token, "keys").value().session_token, token);
  EXPECT_FALSE(parse_s3_keys("id\nsecret\n" + std::string(s3_key_file_bytes_max, 't'), "keys").ok());
}

TEST(S3Retry, delays_double_and_have_jitter) {
  for (const auto& [failures, delay_ms_min] : {std::pair{1, 100}, {2, 200}, {3, 400}}) {
    std::set<std::int64_t> delays_ms;
    for (int i = 0; i < 100; ++i) delays_ms.insert(s3_retry_delay(failures).count());
    EXPECT_GT(delays_ms.size(), 10U);
    EXPECT_GE(*delays_ms.begin(), delay_ms_min);
    EXPECT_LE(*delays_ms.rbegin(), 2 * delay_ms_min);
  }
}

}  // namespace
}  // namespace chasqui::s3_store_test
