#include "sim/trace/io_bytes.h"

#include <array>

#include "google/protobuf/message.h"

namespace chasqui::sim {

void append_number(std::uint64_t number, std::string& out) {
  std::array<char, 8> bytes{};
  for (std::size_t i = 0; i < 8; ++i) bytes[i] = static_cast<char>(number >> (8 * i));
  out.append(bytes.data(), bytes.size());
}

void append_string(const std::string& text, std::string& out) {
  append_number(text.size(), out);
  out.append(text);
}

namespace {

// One overload for each kind: a new kind that is forgotten here does not compile.
class IoWriter {
 public:
  explicit IoWriter(std::string& out) : out_(out) {}

  void operator()(const Tick&) {}
  void operator()(const SessionOpened& in) {
    put(in.session.value());
    put(in.address);
  }
  void operator()(const SessionFrame& in) {
    put(in.session.value());
    put(in.bytes);
  }
  void operator()(const SessionWritable& in) {
    put(in.session.value());
    put(in.bytes);
  }
  void operator()(const SessionClosed& in) { put(in.session.value()); }
  void operator()(const CreateAccountCall& call) { put_account(call); }
  void operator()(const LoginCall& call) { put_account(call); }
  void operator()(const ProvisionCall& call) { put_account(call); }
  void operator()(const ChangePasswordCall& call) {
    put(call.handle);
    put(call.keeps_device.value());
  }
  void operator()(const DeleteAccountCall& call) {
    put(call.handle);
    put(std::uint64_t{call.is_trial});
  }
  void operator()(const HttpCall& in) {
    put(in.call.value());
    put(in.address);
    put(in.body.index());
    std::visit(*this, in.body);
    put(in.invitation);
    put(in.totp);
  }
  void operator()(const ApiCall& in) {
    put(in.call.value());
    put(in.address);
    put(in.operation);
    put(in.request->SerializePartialAsString());
    put(in.token ? in.token->secret_hash : std::string());
    put(std::uint64_t{in.is_operator});
    put(in.idempotency_key);
  }
  void operator()(const ApiAnswer& out) {
    put(out.call.value());
    put(out.code);
    put(out.message);
    put(out.retry_after_ms);
    put(out.response ? out.response->SerializePartialAsString() : out.details);
  }
  void operator()(const ExternalWork& out) {
    put(out.id);
    put(out.request);
  }
  void operator()(const ExternalDone& in) {
    put(in.id);
    put(in.response);
  }
  void operator()(const PasswordHashed& in) {
    put(in.call.value());
    put(static_cast<std::uint64_t>(in.result));
    put(in.credential);
  }
  void operator()(const CallAbandoned& in) { put(in.call.value()); }
  void operator()(const PeerFrame& in) {
    put(in.from.value());
    put(in.bytes);
  }
  void operator()(const PeerReachable& in) {
    put(in.node.value());
    put(in.level);
  }
  void operator()(const PeerUnreachable& in) {
    put(in.node.value());
    put((in.is_dead ? 1 : 0) + (in.is_refused ? 2 : 0));
  }
  void operator()(const LogAppended& in) { put(in.id.value()); }
  void operator()(const ReadDone& in) {
    put(in.read.value());
    put(in.results.size());
    for (const RangeResult& result : in.results) put(result);
  }
  void operator()(const StoreFlushed& in) {
    for (const StoreFlushed::Shard& shard : in.shards) {
      put(shard.shard.value());
      put(shard.applied.value());
    }
  }
  void operator()(const Pressure& in) {
    put(static_cast<std::uint64_t>(in.disk));
    put(in.store_behind ? 1 : 0);
  }
  void operator()(const Drain&) {}
  void operator()(const StreamRowsRead& in) {
    put(in.stream.value());
    put(in.result);
  }
  void operator()(const StreamRowsWritten& in) { put(in.stream.value()); }
  void operator()(const StreamIngested& in) { put(in.stream.value()); }
  void operator()(const OlderRefused& in) { put(in.level); }
  void operator()(const ReplaceStoresCall& in) {
    put(in.call.value());
    for (const NodeStore& one : in.stores) {
      put(one.node.value());
      put(one.store);
    }
  }
  void operator()(const ClusterMapKept& in) { put(in.version); }
  void operator()(const VerifyCall&) {}
  void operator()(const ConfirmClockCall&) {}
  void operator()(const RepairRequested& in) { put(in.replacement.store); }
  void operator()(const DiskChecked& in) { put(std::uint64_t{in.is_store_damaged}); }
  void operator()(const TrimLogs&) {}
  void operator()(const CompactLog&) {}
  void operator()(const LogRead& out) {
    put(out.shard.value());
    put(out.follower.value());
    put(out.first.value());
    put(out.last.value());
  }
  void operator()(const LogReadDone& in) {
    (*this)(in.request);
    put(in.entries.size());
  }
  void operator()(const ConfirmLeadership&) {}
  void operator()(const ArchiveProgress& in) {
    for (const RaftIndex index : in.archived) put(index.value());
    put(std::uint64_t{in.is_working});
    put(static_cast<std::uint64_t>(in.data));
    put(std::uint64_t{in.is_binding});
  }
  void operator()(const ArchiveWanted& out) { put(out.shard.value()); }
  void operator()(const InspectCall& in) {
    put(in.call.value());
    put(in.shard.value());
    put(in.query);
  }
  void operator()(const InspectAnswer& out) {
    put(out.call.value());
    if (out.rows) put(*out.rows);
  }
  void operator()(const RaiseLevelCall& in) { put(in.call.value()); }
  void operator()(const ChangeMapCall& in) {
    put(in.call.value());
    put(in.wish);
  }

  void operator()(const KeepClusterMap& out) {
    put(out.version);
    put(out.map);
  }
  void operator()(const MapAnswer& out) {
    put(out.call.value());
    put(out.code);
    put(out.message);
  }
  void operator()(const FlushStore& /*out*/) {}
  void operator()(const CheckDisk&) {}
  void operator()(const LogsTrimmed& out) { put(std::uint64_t{out.is_complete}); }
  void operator()(const SessionSend& out) {
    put(out.session.value());
    put(out.bytes);
  }
  void operator()(const SessionClose& out) {
    put(out.session.value());
    put(out.code);
    put(out.reason);
  }
  void operator()(const SessionRead& out) {
    put(out.session.value());
    put(out.on ? 1 : 0);
  }
  void operator()(const PasswordWork& out) {
    put(out.call.value());
    put(static_cast<std::uint64_t>(out.kind));
    put(out.credential);
  }
  void operator()(const HttpAnswer& out) {
    put(out.call.value());
    put(out.code);
    put(out.message);
    put(out.retry_after_ms);
    put(out.user.value());
    put(out.device.value());
    put(out.handle);
  }
  void operator()(const PeerSend& out) {
    put(out.to.value());
    put(out.bytes);
  }
  void operator()(const LogAppend& out) {
    put(out.id.value());
    put(out.shard.value());
    put((out.reset ? 1U : 0U) + (out.erase ? 2U : 0U));
    put(out.hard_state ? 1 : 0);
    if (out.hard_state) {
      put(out.hard_state->term.value());
      put(out.hard_state->vote.value());
    }
    put(out.snapshot ? 1 : 0);
    if (out.snapshot) {
      put(out.snapshot->index.value());
      put(out.snapshot->term.value());
      put(out.snapshot->configuration);
      put(out.snapshot->configuration_index.value());
    }
    put(out.first_index.value());
    put(out.entries.size());
    for (const LogEntry& entry : out.entries) {
      put(entry.term.value());
      put(static_cast<std::uint64_t>(entry.type));
      put(entry.payload ? *entry.payload : std::string());
    }
    put(out.drop_below.value());
  }
  void operator()(const Read& out) {
    put(out.read.value());
    put(out.ranges.size());
    for (const RangeRead& range : out.ranges) put(range);
  }
  void operator()(const Note& out) {
    put(static_cast<std::uint64_t>(out.kind));
    put(out.shard.value());
    put(out.session.value());
    put(out.a);
    put(out.b);
  }

  void operator()(const FileCall& in) {
    put(in.call.value());
    put(in.proof.user.value());
    put(in.proof.device.value());
    put(in.proof.secret_hash);
    put(in.body.index());
    std::visit([this](const auto& body) { put(body.conversation.str()); }, in.body);
    if (const auto* upload = std::get_if<UploadCall>(&in.body)) put(upload->size_bytes);
    if (const auto* keep = std::get_if<KeepCall>(&in.body)) put(keep->hash + keep->direct_id);
    if (const auto* download = std::get_if<DownloadCall>(&in.body)) {
      put(download->seq.value());
      put(download->hash);
    }
  }
  void operator()(const BlobsHere& in) { put(in.shard.value()); }
  void operator()(const BlobsMoved& in) {
    put(in.shard.value());
    for (const BlobsMoved::Blob& blob : in.blobs) put(blob.conversation.str() + blob.hash);
  }
  void operator()(const BlobHere& in) { put(in.hash); }
  void operator()(const FileAnswer& out) {
    put(out.call.value());
    put(out.code);
    put(out.message);
    put(out.retry_after_ms);
    put(out.size_bytes);
    put(out.at);
  }
  void operator()(const BlobWanted& out) {
    put(out.hash);
    put(out.size_bytes);
    put(out.at);
  }
  void operator()(const CompareBlobs& out) {
    put(out.shard.value());
    put(out.is_question ? 1 : 0);
  }
  void operator()(const BlobFrame& out) {
    put(out.from.value());
    put(out.bytes);
  }

  void operator()(const StreamOpen& out) { put(out.stream.value()); }
  void operator()(const StreamRead& out) {
    put(out.stream.value());
    put(out.range);
  }
  void operator()(const StreamWrite& out) {
    put(out.stream.value());
    put(out.rows);
  }
  void operator()(const StreamIngest& out) {
    put(out.stream.value());
    put(out.begin);
    put(out.end);
    put(out.local);
  }
  void operator()(const StreamClose& out) { put(out.stream.value()); }
  void operator()(const RefuseOlder& out) {
    put(out.level);
    put(static_cast<std::uint64_t>(out.at));
  }

 private:
  void put(const std::vector<NodeId>& nodes) {
    put(nodes.size());
    for (const NodeId node : nodes) put(node.value());
  }
  void put(const std::vector<Row>& rows) {
    put(rows.size());
    for (const Row& row : rows) {
      put(row.key);
      put(row.value);
    }
  }
  void put(const RangeResult& result) {
    put(result.more ? 1 : 0);
    put(result.rows);
  }
  void put(const RangeRead& range) {
    put(range.begin);
    put(range.end);
    put(range.rows_max);
    put(range.bytes_max);
    put(range.backwards ? 1 : 0);
  }
  template <class Call>
  void put_account(const Call& call) {
    put(call.handle);
    put(call.device_name);
    put(call.secret_hash);
  }
  void put(std::uint64_t number) { append_number(number, out_); }
  void put(const std::string& text) { append_string(text, out_); }
  void put(const Address& address) { out_.append(reinterpret_cast<const char*>(address.data()), address.size()); }

  std::string& out_;
};

}  // namespace

void append_bytes(const Input& input, std::string& out) {
  out.push_back(static_cast<char>(input.index()));
  std::visit(IoWriter(out), input);
}

void append_bytes(const Output& output, std::string& out) {
  out.push_back(static_cast<char>(0x80 + output.index()));
  std::visit(IoWriter(out), output);
}

}  // namespace chasqui::sim
