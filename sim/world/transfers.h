// People bring files to their node by HTTP and send them, others fetch them. Of a file only its hash is there: what
// counts is who holds it (blobs.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/device.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Transfers : public Part {
 public:
  using Part::Part;

  // Items of the plan.
  void send(Device& device, const Item& item);
  void fetch(Device& device, const Item& item);
  void reupload(const Device& device, const Item& item);

  void begin_upload(const Device& device, const client::FileWanted& file);
  void upload_ends(std::uint64_t token);
  void answered(const VirtualNode& node, const FileAnswer& answer);
  void node_crashed(const VirtualNode& node);

 private:
  [[nodiscard]] bool has_random_faults() const { return !healed() && !plan_.is_scenario(); }
  bool fetch_after_leaving(std::uint64_t bits);  // false: there is nobody who could
  void download(const Device& reader, const DownloadCall& file, bool is_forged);
  void upload_answered(std::uint64_t token, const absl::Status& status);
  // The file of another conversation that a reference stands for; nullptr: it is one of the device's own.
  [[nodiscard]] const std::pair<ConversationId, std::string>* source_of(const client::FileWanted& file) const;
  [[nodiscard]] std::string hash_of(const client::FileWanted& file) const;

  struct Upload {
    std::uint32_t device = 0;
    std::uint64_t incarnation = 0;
    client::FileWanted file;
    bool is_whole = false;   // the node was asked to keep it
    bool is_direct = false;  // in the object store
  };
  std::map<std::uint64_t, Upload> uploads_;                                 // by token
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint64_t> asked_;  // tokens, by node and call
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::string> fetched_;  // hashes, likewise
  std::vector<std::pair<ConversationId, std::string>> sent_;                // by hash
  std::map<std::string, std::size_t> forwarded_;                            // places in sent_, by reference
};

}  // namespace chasqui::sim
