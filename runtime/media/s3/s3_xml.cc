#include "runtime/media/s3/s3_xml.h"

#include <pugixml.hpp>

namespace chasqui {

S3Error parse_s3_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default | pugi::parse_trim_pcdata)) return {};
  const pugi::xml_node error = document.child("Error");
  return {error.child_value("Code"), error.child_value("Message")};
}

std::optional<ObjectPage> parse_s3_listing(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size())) return std::nullopt;
  const pugi::xml_node result = document.document_element();
  // A compatible store may give the root element another name.
  if (!document.child("ListBucketResult") && !result.child("IsTruncated")) return std::nullopt;
  ObjectPage page;
  for (const pugi::xml_node object : result.children("Contents")) page.names.emplace_back(object.child_value("Key"));
  page.is_truncated = result.child("IsTruncated").text().as_bool();
  page.next_token = result.child_value("NextContinuationToken");
  return page;
}

}  // namespace chasqui
