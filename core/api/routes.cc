#include "core/api/routes.h"

#include <algorithm>
#include <cstddef>

#include "proto/api.pb.h"
#include "proto/cluster_api.pb.h"

namespace chasqui::api {

bool Route::appends_event() const {
  return response == &Accepted::default_instance();
}

std::span<const Route> routes() {
  static const Route table[] = {
#define CHASQUI_API_ROUTE(name, method, path, access, Request, Response, status, summary)                              \
  {Operation::name, #name,  method, path, Access::access, &Request::default_instance(), &Response::default_instance(), \
   status,          summary},
      CHASQUI_API_ROUTES(CHASQUI_API_ROUTE) CHASQUI_CLUSTER_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
  };
  return table;
}

const Route& route_of(Operation operation) {
  return routes()[static_cast<std::size_t>(operation)];
}

bool is_cluster_operation(Operation operation) {
  static constexpr Operation all[] = {
#define CHASQUI_API_ROUTE(name, ...) Operation::name,
      CHASQUI_CLUSTER_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
  };
  return std::ranges::count(all, operation) > 0;
}

std::string_view scope_of(Access access) {
  switch (access) {
    case Access::MessagesRead: return "messages:read";
    case Access::MessagesWrite: return "messages:write";
    case Access::Groups: return "groups";
    case Access::Profiles: return "profiles";
    case Access::Embed: return "embed";
    case Access::Guests: return "guests";
    case Access::Hook: return "hook";
    case Access::Scim: return "scim";
    case Access::Admin: return "admin";
    case Access::Anonymous:
    case Access::Password:
    case Access::AnyToken:
    case Access::Person:
    case Access::TotpSetup:
    case Access::Operator: break;
  }
  return {};
}

}  // namespace chasqui::api
