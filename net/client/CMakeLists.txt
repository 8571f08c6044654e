# The client's side of the network: URL, HTTP call, WebSocket, and the transport that drives client::Client.
chasqui_library(client_transport DEPS net core_base core_client proto absl::status absl::statusor absl::strings)
chasqui_cold(client_transport)
