#include "sim/world/transfers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/direct_object.h"
#include "sim/payload_text.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t contents = 5;           // of a device: sometimes it sends one again
constexpr Time unanswered_after = 10 * second;  // then whoever brings a file asks again

DeviceProof proof_of(const Device& device) {
  return {device.credentials.user, device.credentials.device,
          std::string(view(blake2b_256(device.credentials.secret)))};
}

// Signed in the name of a device that this user never had, with the key that a careless server would compare it to.
DeviceProof forged_link(UserId user) {
  const std::string text = "this file, until tomorrow";
  const std::string no_key(bounds::digest_bytes, '\0');
  return {user, DeviceId(1'000'000), std::string(view(blake2b_256(no_key, text))), text};
}

}  // namespace

// Written at any time: it is brought when there is a network, and so is what waits for it.
void Transfers::send(Device& device, const Item& item) {
  if (!device.has_account) return;
  const std::uint64_t bits = noise(Concern::Files, item.object, item.subject);
  const auto& contacts = plan_.contacts[device.person];
  const UserId other = world_.people[contacts[below(bits, contacts.size())]];
  ConversationId conversation = !plan_.is_scenario() && chance_ppm(another(bits, 1), 500'000)
                                    ? world_.groups.drawn(device, another(bits, 2))
                                    : ConversationId();
  if (conversation == ConversationId() && other) conversation = ConversationId::direct(device.credentials.user, other);
  if (conversation == ConversationId()) return;
  client::Payload payload;
  std::vector<std::string> files;
  for (std::uint64_t i = 0; i <= below(another(bits, 4), 2); ++i) {
    const auto drawn_file = [&](std::uint64_t salt) {
      return absl::StrCat("file ", below(another(bits, salt + i), contents), " of device ", device.index);
    };
    files.push_back(drawn_file(10));
    client::Attachment& attachment = *payload.mutable_files()->add_attachments();
    attachment.set_size_bytes(blob_bytes);
    // Another message may have brought this rendition to the conversation, or it is missing there.
    if (chance_ppm(another(bits, 20 + i), 500'000))
      attachment.mutable_rendition()->set_hash(std::string(view(blake2b_256(drawn_file(30)))));
  }
  const std::size_t seen = below(another(bits, 6), 2 * sent_.size() + 1);
  if (!plan_.is_scenario() && seen < sent_.size() && model().has_part(sent_[seen].first, device.credentials.user)) {
    files.back() = absl::StrCat("copy of file ", seen);
    forwarded_[files.back()] = seen;
  }
  set_name(payload, absl::StrCat("message ", ++device.messages, " of device ", device.index, " with a file"));
  world_.talk.say(device, conversation, std::move(payload), std::move(files));
  // And what belongs to it.
  if (chance_ppm(another(bits, 5), 500'000)) world_.talk.send_text(device, conversation, 10);
}

const std::pair<ConversationId, std::string>* Transfers::source_of(const client::FileWanted& file) const {
  const auto found = forwarded_.find(file.reference);
  return found == forwarded_.end() ? nullptr : &sent_[found->second];
}

std::string Transfers::hash_of(const client::FileWanted& file) const {
  const auto* source = source_of(file);
  return source != nullptr ? source->second : std::string(view(blake2b_256(file.reference)));
}

void Transfers::begin_upload(const Device& device, const client::FileWanted& file) {
  const std::uint64_t token = course_.next_token();
  uploads_[token] = {device.index, device.incarnation, file, false};
  const std::uint64_t bits = noise(Concern::Files, device.index, token);
  const Time takes =
      static_cast<Time>(log_uniform(bits, 1'000, has_random_faults() ? 5'000'000 : 50'000)) * microsecond;
  push(now() + takes, EventKind::UploadEnds, device.index, token);
}

void Transfers::upload_ends(std::uint64_t token) {
  const auto it = uploads_.find(token);
  if (it == uploads_.end()) return;
  Upload& upload = it->second;
  Device& device = world_.devices.at(upload.device);
  const std::uint64_t bits = noise(Concern::Files, token, device.index);
  VirtualNode& node = *world_.nodes[device.node];
  // Not on a copy or a backup, which cannot know whether the message has gone out in another life.
  const bool may_give_up =
      device.up() && device.incarnation == upload.incarnation && !device.doubtful && has_random_faults();
  if (may_give_up && chance_ppm(another(bits, 1), 30'000)) {
    const client::FileWanted file = upload.file;
    uploads_.erase(it);
    client::Outputs outputs;
    (void)device.client->give_up(device.now(now()), file.conversation, file.outbox_seq, outputs);
    return world_.devices.carry_out(device, outputs);
  }
  const bool breaks = has_random_faults() && chance_ppm(bits, 200'000);
  if (upload.is_whole || breaks || !device.network || !node.up() || node.is_stopping) {
    return upload_answered(token, absl::UnavailableError("the line broke"));
  }
  const std::string hash = hash_of(upload.file);
  upload.is_direct = !plan_.is_scenario() && chance_ppm(another(bits, 2), 300'000);
  if (!upload.is_direct && !world_.blobs.has_room(node)) {
    return upload_answered(token, absl::ResourceExhaustedError("the server's disk is filling up"));
  }
  // The node fetches a forwarded file from the source's replicas. If they have none, the user uploads the file.
  const auto* source = source_of(upload.file);
  const auto stored = source != nullptr && !upload.is_direct ? model().blobs().find(*source) : model().blobs().end();
  if (stored != model().blobs().end() && stored->second.direct_id.empty() && !stored->second.is_moved &&
      plan_.is_cluster() && !world_.blobs.read(node, hash)) {
    world_.blobs.pull_from(node, shard_of(source->first, {plan_.shards}), hash);
    return push(now() + second, EventKind::UploadEnds, device.index, token);
  }
  KeepCall keep{upload.file.conversation, hash, blob_bytes};
  if (upload.is_direct) {
    const auto deadline_ms = static_cast<std::int64_t>(log_uniform(another(bits, 3), 20, 10'000));
    const ShardId shard = shard_of(keep.conversation, {plan_.shards});
    const std::int64_t corrected_ms = model().time_corrected_ms({node.index % plan_.clusters(), shard});
    keep.direct_id = make_direct_id(node.now(now()).wall.ms + corrected_ms + deadline_ms, token);
    world_.retention.put_direct(node, shard, {hash, keep.direct_id});
  } else {
    world_.blobs.write(node, hash);
  }
  const CallId call(++node.last_call);
  upload.is_whole = true;
  asked_[{node.index, call.value()}] = token;
  push(now() + unanswered_after, EventKind::UploadEnds, device.index, token);
  see(UploadBegan{node.index, call, device.credentials.user, keep.conversation});
  world_.nodes.feed(node, FileCall{call, proof_of(device), std::move(keep)});
}

void Transfers::upload_answered(std::uint64_t token, const absl::Status& status) {
  const auto node = uploads_.extract(token);
  if (!node) return;
  const Upload& upload = node.mapped();
  Device& device = world_.devices.at(upload.device);
  if (!device.up() || device.incarnation != upload.incarnation) return;
  client::Attachment attachment = upload.file.attachment;
  attachment.set_hash(hash_of(upload.file));
  if (status.ok()) sent_.emplace_back(upload.file.conversation, attachment.hash());
  client::Outputs outputs;
  const auto brought = status.ok() ? absl::StatusOr<client::Attachment>(attachment) : status;
  device.client->file_brought(device.now(now()), upload.file, brought, outputs);
  world_.devices.carry_out(device, outputs);
}

// The responses are ignored: I37 checks the resulting log entries and rows.
void Transfers::reupload(const Device& device, const Item& item) {
  VirtualNode& node = *world_.nodes[device.node];
  const UserId other = world_.people[plan_.contacts[device.person].front()];
  if (!device.has_account || !other || !node.up() || node.is_stopping) return;
  const ConversationId conversation = ConversationId::direct(device.credentials.user, other);
  world_.nodes.feed(node, FileCall{CallId(++node.last_call), proof_of(device), UploadCall{conversation, blob_bytes}});
  if (!world_.blobs.has_room(node)) return;
  const std::string hash(view(blake2b_256(absl::StrCat("spare file ", item.object, " of device ", device.index))));
  world_.blobs.write(node, hash);
  world_.nodes.feed(node,
                    FileCall{CallId(++node.last_call), proof_of(device), KeepCall{conversation, hash, blob_bytes}});
}

// Mostly a file of whom the device knows; now and then one whose hash it can only have heard of.
void Transfers::fetch(Device& device, const Item& item) {
  if (!device.has_account || sent_.empty()) return;
  const std::uint64_t bits = noise(Concern::Files, item.object, item.subject);
  if (chance_ppm(another(bits, 4), 300'000) && fetch_after_leaving(bits)) return;
  const auto& [conversation, hash] = sent_[below(bits, sent_.size())];
  const Model::Conversation* known = model().conversation(conversation);
  std::vector<Seq> naming;
  for (std::size_t i = 0; known != nullptr && i < known->events.size(); ++i) {
    if (std::ranges::find(known->events[i].blobs, hash) != known->events[i].blobs.end()) naming.emplace_back(i + 1);
  }
  if (naming.empty()) return;
  const Seq seq = naming[below(another(bits, 1), naming.size())];
  Device* reader = &device;
  for (std::size_t i = 0; !chance_ppm(another(bits, 2), 300'000) && i < world_.devices.size(); ++i) {
    Device& each = *world_.devices[(device.index + i) % world_.devices.size()];
    if (!each.up() || !each.has_account || !model().has_part(conversation, each.credentials.user)) continue;
    reader = &each;
    break;
  }
  if (plan_.cluster_of(reader->person) != plan_.cluster_of(device.person)) return;
  download(*reader, {conversation, seq, hash}, chance_ppm(another(bits, 3), 100'000));
}

// Somebody who is in a group no more fetches a file that was sent there, in their time or not.
bool Transfers::fetch_after_leaving(std::uint64_t bits) {
  std::vector<std::pair<const Device*, DownloadCall>> choices;
  for (const auto& [id, conversation] : model().conversations()) {
    const GroupModel* group = model().group(id);
    if (group == nullptr) continue;
    for (const auto& device : world_.devices) {
      const UserId user = device->credentials.user;
      if (!device->has_account || group->is_member(user) || !model().has_part(id, user)) continue;
      for (std::size_t i = 0; i < conversation.events.size(); ++i) {
        for (const std::string& hash : conversation.events[i].blobs)
          choices.push_back({device.get(), {id, Seq(i + 1), hash}});
      }
    }
  }
  if (choices.empty()) return false;
  const auto& [reader, file] = choices[below(bits, choices.size())];
  download(*reader, file, false);
  return true;
}

void Transfers::download(const Device& reader, const DownloadCall& file, bool is_forged) {
  VirtualNode& node = *world_.nodes[reader.node];
  if (!node.up() || !reader.up()) return;
  const CallId call(++node.last_call);
  const DeviceProof proof = is_forged ? forged_link(reader.credentials.user) : proof_of(reader);
  fetched_[{node.index, call.value()}] = file.hash;
  see(FileAsked{node.index, call, is_forged ? UserId() : reader.credentials.user, file.conversation, file.seq,
                file.hash});
  world_.nodes.feed(node, FileCall{call, proof, file});
}

void Transfers::answered(const VirtualNode& node, const FileAnswer& answer) {
  FileGiven given{node.index, answer.call, static_cast<client::Code>(answer.code)};
  given.moved_index = answer.moved_index;
  for (const NodeId holder : answer.at) given.at.push_back(static_cast<std::uint32_t>(holder.value() - 1));
  if (const auto fetched = fetched_.extract({node.index, answer.call.value()}); fetched) {
    see(given);
    // Whoever has it whole gives it.
    (void)std::ranges::any_of(given.at, [&](std::uint32_t holder) {
      VirtualNode& other = *world_.nodes[holder];
      return other.up() && world_.blobs.read(other, fetched.mapped());
    });
    return;
  }
  const auto sending = asked_.find({node.index, answer.call.value()});
  if (sending == asked_.end()) return;
  const std::uint64_t token = sending->second;
  asked_.erase(sending);
  see(UploadEnded{node.index, answer.call, given.code, answer.message});
  const auto upload = uploads_.find(token);
  if (upload != uploads_.end() && upload->second.is_direct && answer.code == client::FAILED_PRECONDITION)
    return upload_answered(token, absl::UnavailableError("the client tries another way"));
  upload_answered(token, answer.code == 0 ? absl::OkStatus()
                                          : absl::Status(static_cast<absl::StatusCode>(answer.code), answer.message));
}

void Transfers::node_crashed(const VirtualNode& node) {
  const auto is_its = [&](const auto& asked) { return asked.first.first == node.index; };
  std::erase_if(asked_, is_its);
  std::erase_if(fetched_, is_its);
}

}  // namespace chasqui::sim
