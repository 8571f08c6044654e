// The handlers of the requests in core/wire/request_table.h. A request that needs more of the node than Service offers
// is handled in Node::Impl::request and Node::Impl::serve.
#pragma once

#include "core/node/service.h"
#include "core/wire/request_table.h"

namespace chasqui::requests {

#define CHASQUI_REQUEST(kind, function, effect, source, conversation) \
  void function(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out);
CHASQUI_REQUESTS(CHASQUI_REQUEST)
#undef CHASQUI_REQUEST

// Whether it may have changed something though no answer came.
[[nodiscard]] bool stores(const client::ClientFrame& frame);
// nullptr: it is about no conversation, or about several.
[[nodiscard]] const std::string* conversation_of(const client::ClientFrame& frame);

// A page of what has changed above `since`, and below `below` (0: the newest); `hello`: it is the answer to that.
void sync_since(Service& node, Now now, Shard& shard, const RequestPtr& request, Version since, Version below,
                std::optional<client::HelloAnswer> hello, Outputs& out);

// Calls `then` once all of `unchecked` have been found to hold, each at the leader of its user's shard. Otherwise the
// asker gets `ended`, or UNAVAILABLE. `is_confined` is about the last one, which for a guest's login is its
// application.
using AuthorityList = google::protobuf::RepeatedPtrField<state::Authority>;
void with_authorities(Service& node, Now now, const Asker& asker, AuthorityList unchecked, const shard::Refused& ended,
                      const std::function<void(Now, bool is_confined, Outputs&)>& then, Outputs& out);

// Of HTTP calls.
void owner_of(Service& node, Now now, Shard& shard, const Asker& asker, const std::string& handle, Outputs& out);
void credential_of(Service& node, Now now, Shard& shard, const Asker& asker, UserId user, Outputs& out);
void prove_device(Service& node, Now now, Shard& shard, const Asker& asker, const DeviceProof& proof, Outputs& out);
// Calls `then` if the user is a member of that conversation now; else the asker hears that they are not.
void with_member(Service& node, Now now, Shard& shard, const Asker& asker, const FileAsk& ask,
                 const ConversationId& conversation, std::function<void(Now, Outputs&)> then, Outputs& out);
// Responds with `granted`, unless the upload exceeds a quota of its user's confined application.
void grant_upload(Service& node, Now now, const Asker& asker, const FileAsk& ask, std::uint64_t size_mib,
                  const FileGranted& granted, Outputs& out);
// Calls `then` once the row of the file that `ask` names is cached, or the shard is no longer led here.
void with_blob(Service& node, Now now, Shard& shard, const FileAsk& ask, std::function<void(Now, Outputs&)> then,
               Outputs& out);
void find_file(Service& node, Now now, Shard& shard, const Asker& asker, const FileAsk& ask, Outputs& out);
void get_rows(Service& node, Now now, Shard& shard, const Asker& asker, const peer::ApiQuery::Keys& query,
              Outputs& out);
void scan_rows(Service& node, Now now, Shard& shard, const Asker& asker, const peer::ApiQuery::Range& query,
               Outputs& out);

}  // namespace chasqui::requests
