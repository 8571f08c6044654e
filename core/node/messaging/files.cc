#include "core/node/messaging/files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/gateway/request_rates.h"
#include "core/node.h"
#include "core/node/answers.h"
#include "core/node/peer_outbox.h"
#include "core/node/requests/requests.h"
#include "core/node/shards.h"
#include "core/shard/blobs.h"

namespace chasqui {
namespace {

constexpr char no_direct_blobs_yet[] =
    "direct uploads require all nodes of the cluster to run this version: upload the file through a node";
constexpr std::uint64_t mib = 1024 * 1024;
constexpr Duration asked_again_within = seconds(60);  // by who waits for a blob to be stored; then it is given up
constexpr std::size_t askers_max = 16;                // the last ones: the others have given up
constexpr std::size_t wanted_max = 4'096;
constexpr std::size_t moves_asked_max = 64;  // The owner repeats the others later.

const ConversationId& conversation_of(const FileCall& call) {
  return std::visit([](const auto& body) -> const ConversationId& { return body.conversation; }, call.body);
}

peer::FileQuery query_of(const FileCall& call, UserId confined_to) {
  peer::FileQuery query;
  query.set_confined_to(confined_to.value());
  query.set_conversation(conversation_of(call).str());
  if (const auto* upload = std::get_if<UploadCall>(&call.body)) {
    query.set_kind(peer::FileQuery::UPLOAD);
    query.set_size_bytes(upload->size_bytes);
  } else if (const auto* keep = std::get_if<KeepCall>(&call.body)) {
    query.set_kind(peer::FileQuery::KEEP);
    query.set_hash(keep->hash);
    query.set_size_bytes(keep->size_bytes);
    query.set_direct_id(keep->direct_id);
  } else {
    const auto& download = std::get<DownloadCall>(call.body);
    query.set_kind(peer::FileQuery::DOWNLOAD);
    query.set_hash(download.hash);
    query.set_seq(download.seq.value());
  }
  return query;
}

log::Command store_command(const ConversationId& conversation, const std::string& hash, std::uint64_t size_bytes,
                           UserId user) {
  log::Command command;
  log::StoreBlob& store = *command.mutable_store_blob();
  store.set_conversation(conversation.str());
  store.set_hash(hash);
  store.set_size_bytes(size_bytes);
  store.set_user(user.value());
  return command;
}

}  // namespace

Files::Files(const NodeConfig& config, const meta::Placement& placement, Shards& shards, PeerOutbox& peers,
             api::Senders& senders, Service& node)
    : config_(config),
      placement_(placement),
      shards_(shards),
      peers_(peers),
      senders_(senders),
      node_(node),
      uploads_(config.limits.rate_entries_max),
      conversations_(config.limits.rate_entries_max) {}

// Of a shard that moves: both of those who voted before, and of those who will.
bool Files::is_majority(ShardId shard, const std::set<NodeId>& holders) const {
  int before = 0;  // how many more have it than lack it
  int after = 0;
  for (const meta::Holder& holder : placement_.holders_of(shard)) {
    const int has = holders.contains(holder.node) ? 1 : -1;
    if (!holder.comes) before += has;
    if (!holder.goes) after += has;
  }
  return before > 0 && after > 0;
}

// ------------------------------------------------------------------------------------ where the HTTP request came to

void Files::asked(Now now, FileCall& in, bool has_room, Outputs& out) {
  if (calls_.contains(in.call)) return;
  const CallId call = in.call;
  calls_.insert(call, in);
  const DeviceProof& proof = in.proof;
  if (!is_valid(proof.user) || proof.secret_hash.size() != bounds::digest_bytes)
    return refuse_stranger(now, call, bad_token, out);
  // Tokens that may be invented leave half of the calls to the others.
  const std::uint64_t calls_max = config_.limits.calls_max;
  if (calls_.size() > calls_max || (calls_.size() > (calls_max + 1) / 2 && !senders_.was_valid(proof))) {
    out.push_back(limit_reached(LimitId::calls_max));

    return refuse(call, client::RESOURCE_EXHAUSTED, "too many requests are in flight: try again", out, 1'000);
  }
  const auto* upload = std::get_if<UploadCall>(&in.body);
  if (upload != nullptr && upload->size_bytes > 0 && !has_room) {
    return refuse(call, client::RESOURCE_EXHAUSTED,
                  "the server is low on disk space: uploads are rejected until space is freed", out, 60'000);
  }
  if (upload != nullptr && upload->size_bytes > config_.limits.blob_bytes_max) {
    out.push_back(limit_reached(LimitId::blob_bytes_max));

    return refuse(call, client::OUT_OF_RANGE,
                  absl::StrCat("a file can have at most ", config_.limits.blob_bytes_max, " bytes, but this one has ",
                               upload->size_bytes),
                  out);
  }
  const auto* keep = std::get_if<KeepCall>(&in.body);
  if (keep != nullptr && !keep->direct_id.empty() && node_.agreed_level() < levels::direct_blobs)
    return refuse(call, client::FAILED_PRECONDITION, no_direct_blobs_yet, out);
  ask(now, call, node_.router().of_user(proof.user).shard, proof, out);
}

void Files::ask(Now now, CallId call, ShardId shard, AskedOfShard what, Outputs& out) {
  const MonoTime deadline = now.mono + milliseconds(static_cast<std::int64_t>(config_.limits.deadline_ms_max));
  const auto then = [this, call](Now later, Outcome& outcome, Outputs& more) { answered(later, call, outcome, more); };
  node_.ask_shard(now, shard, deadline, ShardAsk{std::move(what), then}, out);
}

void Files::answered(Now now, CallId id, Outcome& what, Outputs& out) {
  const FileCall* call = calls_.find(id);
  if (call == nullptr) return;  // abandoned
  if (const auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    if (refusal->code == client::UNAUTHENTICATED) return refuse_stranger(now, id, refusal->message, out);
    // All of these may be asked again.
    const client::Code code = refusal->code == client::ABORTED ? client::UNAVAILABLE : refusal->code;
    return refuse(id, code, refusal->message, out, refusal->retry_after_ms);
  }
  if (const auto* proven = std::get_if<DeviceProven>(&what)) {
    if (call->proof.signed_text.empty()) senders_.set_valid(call->proof, true);
    return ask_conversation(now, id, proven->confined_to, out);
  }
  const auto* granted = std::get_if<FileGranted>(&what);
  if (granted == nullptr) return refuse(id, client::INTERNAL, "another node sent an unexpected response", out);
  FileAnswer yes{id, 0, "", 0, granted->size_bytes, {}};
  yes.direct_id = granted->direct_id;
  yes.moved_index = granted->moved_index;
  yes.time_corrected_ms = granted->time_corrected_ms;
  yes.allows_direct = node_.agreed_level() >= levels::direct_blobs;
  if (std::holds_alternative<DownloadCall>(call->body)) {
    const router::Route route = node_.router().of_conversation(conversation_of(*call));
    yes.at = placement_.nodes_of(route.shard);
  }
  answer(std::move(yes), out);
}

// What has begun goes on, whatever its user has uploaded since: it was counted then.
void Files::ask_conversation(Now now, CallId id, UserId confined_to, Outputs& out) {
  const FileCall& call = *calls_.find(id);
  const auto* upload = std::get_if<UploadCall>(&call.body);
  if (upload != nullptr && upload->size_bytes > 0) {
    const gateway::Rate rate =
        gateway::Rate::per_token_ms(config_.limits.upload_user_burst_mib, config_.limits.upload_user_refill_ms);
    const std::uint64_t tokens = upload->size_bytes / mib + 1;
    if (const auto refusal = gateway::take_tokens(now.mono, uploads_.at(call.proof.user),
                                                  LimitId::upload_user_burst_mib, rate, "MiB uploaded", tokens)) {
      out.push_back(limit_reached(refusal->limit));
      return refuse(id, refusal->upload_code(), refusal->message, out, refusal->retry_after_ms);
    }
  }
  const ShardId shard = node_.router().of_conversation(conversation_of(call)).shard;
  ask(now, id, shard, FileAsk{call.proof.user, query_of(call, confined_to)}, out);
}

void Files::answer(FileAnswer answer, Outputs& out) {
  if (!calls_.contains(answer.call)) return;
  calls_.erase(answer.call);
  out.push_back(std::move(answer));
}

void Files::refuse(CallId call, client::Code code, std::string message, Outputs& out, std::uint32_t retry_after_ms) {
  answer({call, static_cast<std::uint32_t>(code), std::move(message), retry_after_ms, 0, {}}, out);
}

void Files::refuse_stranger(Now now, CallId call, std::string message, Outputs& out) {
  const FileCall& asked = *calls_.find(call);
  senders_.set_valid(asked.proof, false);
  FileAnswer refusal{call, client::UNAUTHENTICATED, std::move(message), 0, 0, {}, true};
  if (auto limited = senders_.count(now.mono, asked.address)) {
    out.push_back(limit_reached(LimitId::api_token_burst));
    refusal.code = client::RESOURCE_EXHAUSTED;
    refusal.message = std::move(limited->message);
    refusal.retry_after_ms = limited->retry_after_ms;
  }
  answer(std::move(refusal), out);
}

// ------------------------------------------------------------------------------------------ at the shard's leader

void Files::serve(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out) {
  const peer::FileQuery& query = ask.query;
  const auto conversation = ConversationId::parse(query.conversation());
  const bool has_hash = query.kind() == peer::FileQuery::UPLOAD || query.hash().size() == bounds::digest_bytes;
  if (!conversation || !has_hash) {
    return node_.refuse(now, asker, client::INVALID_ARGUMENT,
                        "a file request requires a conversation ID and a file hash", out);
  }
  if (shard.machine.level() < levels::blobs) {
    return node_.refuse(now, asker, client::FAILED_PRECONDITION, shard::no_files_yet, out);
  }
  if (query.kind() == peer::FileQuery::DOWNLOAD) return requests::find_file(node_, now, shard, asker, ask, out);
  const auto then = [this, &shard, asker, ask](Now later, Outputs& more) {
    const auto keep = [=, this, &shard](Now cached, Outputs& rest) { gather(cached, shard, asker, ask, rest); };
    if (ask.query.kind() == peer::FileQuery::KEEP) return requests::with_blob(node_, later, shard, ask, keep, more);
    const gateway::Rate rate = gateway::Rate::per_token_ms(config_.limits.upload_conversation_burst_mib,
                                                           config_.limits.upload_conversation_refill_ms);
    const std::uint64_t tokens = ask.query.size_bytes() / mib + 1;
    gateway::Bucket& bucket = conversations_.at(*ConversationId::parse(ask.query.conversation()));
    const FileGranted granted{.time_corrected_ms = shard.machine.numbers().time_corrected_ms()};
    if (ask.query.size_bytes() == 0) return node_.respond(later, asker, granted, more);
    if (const auto refusal = gateway::take_tokens(later.mono, bucket, LimitId::upload_conversation_burst_mib, rate,
                                                  "MiB uploaded to this conversation", tokens)) {
      more.push_back(limit_reached(refusal->limit));
      return node_.refuse(later, asker, refusal->upload_code(), refusal->message, more, refusal->retry_after_ms);
    }
    requests::grant_upload(node_, later, asker, ask, tokens, granted, more);
  };
  requests::with_member(node_, now, shard, asker, ask, *conversation, then, out);
}

void Files::gather(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out) {
  // The leadership can end while a group's members are read.
  if (!shard.led()) return node_.respond(now, asker, moved_from(node_.router(), shard.id), out);
  if (!ask.query.direct_id().empty()) return propose_direct(now, shard, asker, ask, out);
  const Key key{shard.id, ask.query.hash(), *ConversationId::parse(ask.query.conversation())};
  if (!gathered_.contains(key)) {
    forget_old(now);
    if (gathered_.size() >= config_.limits.blobs_gathered_max) {
      out.push_back(limit_reached(LimitId::blobs_gathered_max));
      return node_.refuse(now, asker, client::UNAVAILABLE, "too many files are being stored: try again", out, 1'000);
    }
  }
  Gathered& blob = gathered_[key];
  blob.size_bytes = ask.query.size_bytes();
  blob.user = ask.user;
  blob.asked_at = now.mono;
  if (blob.askers.size() >= askers_max) blob.askers.erase(blob.askers.begin());
  blob.askers.push_back(asker);
  if (blob.is_proposed) return;
  const state::Blob* stored = shard.machine.blob(std::get<ConversationId>(key), ask.query.hash());
  if (stored != nullptr && stored->direct_id().empty()) {
    return propose(now, shard, key, out);  // said again, it is kept for another day
  }
  for (const NodeId node : placement_.nodes_of(shard.id)) {
    if (!blob.holders.contains(node)) offer(key, blob, node, out);
  }
}

// The replicas need no bytes. Below its level, they would record the file as one of their own.
void Files::propose_direct(Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out) {
  if (shard.machine.level() < levels::direct_blobs)
    return node_.refuse(now, asker, client::FAILED_PRECONDITION, no_direct_blobs_yet, out);
  const peer::FileQuery& query = ask.query;
  log::Command command =
      store_command(*ConversationId::parse(query.conversation()), query.hash(), query.size_bytes(), ask.user);
  command.mutable_store_blob()->set_direct_id(query.direct_id());
  Proposer proposer = [this, asker](Now then, Fate& fate, Outputs& more) {
    const auto* why_not = std::get_if<Outcome>(&fate);
    node_.respond(then, asker, why_not != nullptr ? *why_not : FileGranted{}, more);
  };
  if (const auto refused = node_.enqueue(shard, command, std::move(proposer), now, MonoTime::never(), true))
    node_.respond(now, asker, *refused, out);
}

// The node of who asked last has it, and so do those that have said so.
void Files::offer(const Key& key, const Gathered& blob, NodeId at, Outputs& out) {
  CHASQUI_ASSERT(!blob.askers.empty(), "who brings a file has its bytes");
  peer::BlobOffer offer;
  offer.set_shard(static_cast<std::uint32_t>(std::get<ShardId>(key).value()));
  offer.set_hash(std::get<std::string>(key));
  offer.set_size_bytes(blob.size_bytes);
  offer.add_at(blob.askers.back().node.value());
  for (const NodeId holder : blob.holders) offer.add_at(holder.value());
  if (at == config_.node) return offered(at, offer, out);
  *peers_.to(at).others.emplace_back().mutable_blob_offer() = std::move(offer);
}

void Files::held(Now now, NodeId by, const peer::BlobHeld& blob, Outputs& out) {
  Shard* shard = shards_.led(ShardId(blob.shard()));
  if (shard == nullptr) return;
  const std::vector<NodeId> replicas = placement_.nodes_of(shard->id);
  if (std::ranges::find(replicas, by) == replicas.end()) return;
  std::vector<Key> ready;
  for (auto it = gathered_.lower_bound({shard->id, blob.hash(), ConversationId()}); it != gathered_.end(); ++it) {
    if (std::get<ShardId>(it->first) != shard->id || std::get<std::string>(it->first) != blob.hash()) break;
    it->second.holders.insert(by);
    const bool is_stored = is_majority(shard->id, it->second.holders);
    if (is_stored && !it->second.is_proposed) ready.push_back(it->first);
  }
  for (const Key& key : ready) propose(now, *shard, key, out);
}

void Files::propose(Now now, Shard& shard, const Key& key, Outputs& out) {
  Gathered& blob = gathered_.at(key);
  CHASQUI_ASSERT(!blob.is_proposed, "one command says that a file is stored");
  blob.is_proposed = true;
  const log::Command command =
      store_command(std::get<ConversationId>(key), std::get<std::string>(key), blob.size_bytes, blob.user);
  Proposer proposer = [this, key](Now then, Fate& fate, Outputs& more) {
    const auto* why_not = std::get_if<Outcome>(&fate);
    end(then, key, why_not != nullptr ? *why_not : FileGranted{}, more);
  };
  if (const auto refused = node_.enqueue(shard, command, std::move(proposer), now, MonoTime::never(), true)) {
    end(now, key, *refused, out);
  }
}

void Files::end(Now now, const Key& key, const Outcome& outcome, Outputs& out) {
  const auto it = gathered_.find(key);
  if (it == gathered_.end()) return;
  const std::vector<Asker> askers = std::move(it->second.askers);
  gathered_.erase(it);
  for (const Asker& asker : askers) node_.respond(now, asker, outcome, out);
}

void Files::forget_old(Now now) {
  std::erase_if(gathered_, [now](const auto& entry) {
    return !entry.second.is_proposed && entry.second.asked_at + asked_again_within < now.mono;
  });
}

// Who asked will ask the next leader.
void Files::follows(Now now, ShardId shard, Outputs& out) {
  const gateway::Refusal moved{client::UNAVAILABLE, "the shard's leader changed: try again", 100, OutboxSeq()};
  for (auto it = gathered_.lower_bound({shard, "", ConversationId()});
       it != gathered_.end() && std::get<ShardId>(it->first) == shard;
       it = gathered_.lower_bound({shard, "", ConversationId()})) {
    end(now, Key(it->first), moved, out);
  }
}

// --------------------------------------------------------------------------------------------------- at each replica

void Files::offered(NodeId leader, const peer::BlobOffer& blob, Outputs& out) {
  if (blob.hash().size() != bounds::digest_bytes || !shards_.may_have_data(blob.shard())) return;
  if (wanted_.size() >= wanted_max && !wanted_.contains(blob.hash())) wanted_.erase(wanted_.begin());  // offered again
  wanted_[blob.hash()].insert({leader, ShardId(blob.shard())});
  BlobWanted wanted{blob.hash(), blob.size_bytes(), {}};
  for (const std::uint64_t node : blob.at()) wanted.at.emplace_back(node);
  out.push_back(std::move(wanted));
}

void Files::here(Now now, const std::string& hash, Outputs& out) {
  const auto it = wanted_.find(hash);
  if (it == wanted_.end()) return;
  const auto leaders = std::move(it->second);
  wanted_.erase(it);
  for (const auto& [leader, shard] : leaders) {
    peer::BlobHeld held;
    held.set_shard(static_cast<std::uint32_t>(shard.value()));
    held.set_hash(hash);
    if (leader == config_.node) {
      this->held(now, leader, held, out);
    } else {
      *peers_.to(leader).others.emplace_back().mutable_blob_held() = std::move(held);
    }
  }
}

void Files::moved(Now now, const BlobsMoved& in, Outputs& out) {
  const Shard* shard = shards_.find(in.shard);
  if (shard == nullptr || shard->machine.level() < levels::moved_blobs || moves_asked_ == moves_asked_max) return;
  log::Command command;
  for (const BlobsMoved::Blob& blob : in.blobs) {
    log::MovedBlob& moved = *command.mutable_move_blobs()->add_blobs();
    moved.set_conversation(blob.conversation.str());
    moved.set_hash(blob.hash);
    moved.set_stored_index(blob.stored.value());
  }
  if (!command.has_move_blobs()) return;
  ++moves_asked_;
  const auto then = [this](Now, Outcome&, Outputs&) { --moves_asked_; };
  node_.ask_shard(now, in.shard, now.mono + limit_ms(config_.limits.deadline_ms_max), {std::move(command), then}, out);
}

// Whoever was not among the majority takes it from those who were.
void Files::applied(const Shard& shard, const shard::Applied& applied, Outputs& out) const {
  for (const shard::Consequence& consequence : applied.consequences) {
    const auto* stored = std::get_if<shard::BlobStored>(&consequence);
    if (stored == nullptr) continue;
    BlobWanted wanted{stored->hash, stored->size_bytes, placement_.nodes_of(shard.id)};
    std::erase(wanted.at, config_.node);
    if (!wanted.at.empty()) out.push_back(std::move(wanted));
  }
}

void Files::check_invariants() const {
  CHASQUI_ASSERT(calls_.size() <= config_.limits.calls_max, "one more is refused");
  CHASQUI_ASSERT(gathered_.size() <= config_.limits.blobs_gathered_max, "likewise");
  CHASQUI_ASSERT(moves_asked_ <= moves_asked_max, "the owner repeats the others");
  CHASQUI_ASSERT(wanted_.size() <= wanted_max, "the others are offered again");
  for (const auto& [key, blob] : gathered_) {
    CHASQUI_ASSERT(shards_.led(std::get<ShardId>(key)) != nullptr, "a leader asks who holds a file");
    CHASQUI_ASSERT(std::get<std::string>(key).size() == bounds::digest_bytes, "a file is named by its hash");
    CHASQUI_ASSERT(!blob.askers.empty() && blob.askers.size() <= askers_max, "since somebody brings it");
  }
  uploads_.check_invariants();
  conversations_.check_invariants();
  for (const auto& [shard, leader] : all_asked_by_)
    CHASQUI_ASSERT(shards_.find(shard) != nullptr, "files are compared with rows that are here");
  for (const auto& [hash, leaders] : wanted_) CHASQUI_ASSERT(!leaders.empty(), "and who wants it here is told");
}

}  // namespace chasqui
