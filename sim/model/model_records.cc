// The model of the commands that write records: transactions, and sends with a key.
#include "core/base/keys.h"
#include "core/shard/group_work.h"
#include "core/shard/records.h"
#include "proto/records.pb.h"
#include "sim/model/model.h"

namespace chasqui::sim {

void Model::found_shard(ShardId shard) {
  records::Record marker;
  marker.set_marker(true);
  records_[shard::record_key(shard, shard::Table::Settings, shard::sweep_setting)] = marker.SerializeAsString();
  records_[shard::group_rules_marker_key(shard)] = marker.SerializeAsString();
}

UserId Model::reserved_for(ShardId shard, const std::string& handle) const {
  const auto found = reservations_.find({shard, handle});
  return found == reservations_.end() ? UserId() : found->second;
}

void Model::apply(const LoggedEntry& entry, const LoggedReservation& reservation) {
  UserId& holder = reservations_[{entry.shard.shard, reservation.handle}];
  const bool is_owned_in_first_cell = !holder && accounts_.owner_of(reservation.handle);
  if (holder == reservation.replaces && !is_owned_in_first_cell) holder = reservation.user;
}

// A concurrent sign-up stops an account in cell 0 with its reservation, and one in another cell by cancelling its ID.
bool Model::has_lost_handle(const LoggedEntry& entry, UserId user, const std::string& handle) const {
  return reserved_for(entry.shard.shard, handle) || records_.contains(shard::cancelled_key(entry.shard.shard, user));
}

// An accepted send is remembered for 25 hours, and a refusal is not remembered.
Model::Answer Model::send_with_key(const LoggedEntry& entry, const LoggedSend& send) {
  const auto refusal = [&](client::Code code) { return Answer{code, Seq(), entry.time}; };
  if (level_ < 9) return refusal(client::UNAVAILABLE);
  if (send.key->by_moderator() && send.about_kind != client::About::DELETION) return refusal(client::INVALID_ARGUMENT);
  const std::string key = keys::record(entry.shard.shard, 'k', send.key->id());
  records::Record record;
  if (records_.contains(key) && record.ParseFromString(records_.at(key))) {
    if (record.request().fingerprint() != send.key->fingerprint()) return refusal(client::ALREADY_EXISTS);
    return {client::OK, Seq(record.request().seq()), {record.request().time_ms()}, true};
  }
  if (!is_admitted(entry, send)) return refusal(client::PERMISSION_DENIED);
  const Answer result = send.conversation.is_group() ? send_to_group(entry, send) : send_direct(entry, send);
  if (result.code != client::OK) return result;
  if (send.sender == server_user && !send.key->audit_entry().empty())
    records_.try_emplace(keys::record(entry.shard.shard, 'a', send.key->id()), send.key->audit_entry());
  record.set_expires_ms(entry.time.ms + 25 * 3'600'000);
  record.mutable_request()->set_fingerprint(send.key->fingerprint());
  record.mutable_request()->set_seq(result.seq.value());
  record.mutable_request()->set_time_ms(entry.time.ms);
  record.mutable_request()->set_recipient_is_suspended(level_ >= 12 && send.recipient_status == log::ACCOUNT_SUSPENDED);
  records_[key] = record.SerializeAsString();
  return result;
}

// log.proto, Transaction: "Fails with ABORTED if a record does not have its expected value. If every record already has
// its new value, the command is a retry". An audit entry never changes, and also identifies a retry.
client::Code Model::transact(const LoggedEntry& entry, const log::Transaction& transaction) {
  if (level_ < 9) return client::UNAVAILABLE;
  bool is_retry = !transaction.writes().empty();
  bool conflicts = false;
  for (const log::RecordWrite& write : transaction.writes()) {
    const std::string stored = records_.contains(write.key()) ? records_.at(write.key()) : "";
    if (!stored.empty() && write.key().starts_with(keys::record(entry.shard.shard, 'a', ""))) {
      return stored == write.value() ? client::OK : client::PERMISSION_DENIED;
    }
    const bool is_rewrite = !stored.empty() && !write.value().empty() && stored != write.value();
    if (level_ >= 11 && is_rewrite && write.key().starts_with(keys::record(entry.shard.shard, 'l', "")))
      return client::PERMISSION_DENIED;
    is_retry = is_retry && stored == write.value();
    conflicts = conflicts || (write.has_expected() && write.expected() != stored);
  }
  if (is_retry) return client::OK;
  if (conflicts) return client::ABORTED;
  const log::AccountChange& change = transaction.account();
  if (change.has_create() && has_lost_handle(entry, UserId(change.user()), change.create().handle()))
    return client::ALREADY_EXISTS;
  const client::Code code = transaction.has_account() ? accounts_.apply(change, entry, level_) : client::OK;
  if (code != client::OK) return code;
  for (const log::RecordWrite& write : transaction.writes()) {
    records_[write.key()] = write.value();
    if (write.value().empty()) records_.erase(write.key());
    possible_records_.erase(write.key());
  }
  return client::OK;
}

}  // namespace chasqui::sim
