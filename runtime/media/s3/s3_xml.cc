#include "runtime/media/s3/s3_xml.h"

#include <pugixml.hpp>

namespace chasqui {

S3Error parse_s3_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default | pugi::parse_trim_pcdata)) return {};
  const pugi::xml_node error = document.child("Error");
  return {error.child_value("Code"), error.child_value("Message")};
}

bool is_s3_copy_result(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return false;
  // A compatible store may give the root element another name.
  return !document.child("CopyObjectResult").empty() || !document.document_element().child("ETag").empty();
}

std::optional<ObjectPage> parse_s3_listing(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return std::nullopt;
  const pugi::xml_node result = document.document_element();
  // A compatible store may give the root element another name.
  if (!document.child("ListBucketResult") && !result.child("IsTruncated")) return std::nullopt;
  ObjectPage page;
  for (const pugi::xml_node object : result.children("Contents")) {
    page.names.emplace_back(object.child_value("Key"));
    if (const pugi::xml_node size = object.child("Size")) page.sizes_bytes.push_back(size.text().as_ullong());
  }
  if (page.sizes_bytes.size() != page.names.size()) page.sizes_bytes.clear();
  page.bucket = result.child_value("Name");
  page.is_truncated = result.child("IsTruncated").text().as_bool();
  page.next_token = result.child_value("NextContinuationToken");
  return page;
}

bool expires_noncurrent_versions(std::string_view xml, std::string_view name) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return false;
  const auto excludes = [name](pugi::xml_node condition) {
    return std::string_view(condition.name()) != "Prefix" || !name.starts_with(condition.child_value());
  };
  const auto applies = [&](pugi::xml_node rule) {
    const pugi::xml_node expiration = rule.child("NoncurrentVersionExpiration");
    return std::string_view(rule.child_value("Status")) == "Enabled" && !expiration.empty() &&
           expiration.child("NewerNoncurrentVersions").text().as_uint() == 0 &&
           name.starts_with(rule.child_value("Prefix")) && rule.child("Filter").find_child(excludes).empty();
  };
  return !document.document_element().find_child(applies).empty();
}

}  // namespace chasqui
