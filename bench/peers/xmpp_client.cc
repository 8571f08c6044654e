// A device that speaks XMPP to ejabberd, as the account uNUMBER@localhost that ejabberd.py creates.
//
// Stream management (XEP-0198) provides the acknowledgements in both directions and the keep-alive. Groups are rooms
// (XEP-0045), and a returning member reads their archives (XEP-0313). Notices are chat states (XEP-0085), delivery
// receipts (XEP-0184) and displayed markers (XEP-0333). The parser handles only XML as ejabberd writes it.
#include <charconv>
#include <queue>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "bench/peers/client.h"

namespace chasqui::bench::peers {
namespace {

constexpr const char* stream_header =
    "<stream:stream to='localhost' version='1.0' xmlns='jabber:client' "
    "xmlns:stream='http://etherx.jabber.org/streams'>";
constexpr const char* ack_request = "<r xmlns='urn:xmpp:sm:3'/>";

std::string jid_of(const Address& address) {
  return address.is_group ? absl::StrCat("g", address.number, "@conference.localhost")
                          : absl::StrCat("u", address.number, "@localhost");
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// Returns the text from the first `opening` to the next `closing`, or nothing if there is no `opening`.
std::string_view between(std::string_view text, std::string_view opening, char closing) {
  const std::size_t start = text.find(opening);
  if (start == std::string_view::npos) return {};
  text.remove_prefix(start + opening.size());
  return text.substr(0, text.find(closing));
}

// Returns the size of the first element, or 0 if it is incomplete. The XML declaration and the tags of the stream
// itself count as elements.
std::size_t element_size(std::string_view input) {
  std::size_t end = 0;
  int depth = 0;
  do {
    const std::size_t start = input.find('<', end);
    end = input.find('>', start);
    if (end == std::string_view::npos) return 0;
    const std::string_view tag = input.substr(start, ++end - start);
    if (tag.starts_with("</")) {
      --depth;
    } else if (!tag.ends_with("/>") && !tag.starts_with("<?") && !tag.starts_with("<stream:stream")) {
      ++depth;
    }
  } while (depth > 0);
  return end;
}

class XmppClient final : public Client {
 public:
  using Client::Client;

  void log_in(const std::vector<std::size_t>& groups, bool is_returning) override {
    session_ = {.groups = groups, .is_returning = is_returning};
    open(connect_to(context().options.port));
    send(stream_header);
  }

  void log_out() override {
    send("</stream:stream>");
    session_.phase = Phase::Closing;
  }

  void send_message(const Address& to, std::size_t message, const std::string& text) override {
    send_stanza(absl::StrCat("<message to='", jid_of(to), "' type='", to.is_group ? "groupchat" : "chat", "' id='",
                             message, "'><body>", text, "</body></message>"));
    send(ack_request);
    unaccepted_.push({session_.stanzas_sent, message});
  }

  void send_notice(std::optional<std::size_t> to, Notice notice, std::size_t message) override {
    std::string content = "<composing xmlns='http://jabber.org/protocol/chatstates'/>";
    if (notice == Notice::Delivered) {
      content = absl::StrCat("<received xmlns='urn:xmpp:receipts' id='", message, "'/>");
    } else if (notice == Notice::Read) {
      content = absl::StrCat("<displayed xmlns='urn:xmpp:chat-markers:0' id='", message, "'/>");
      if (context().options.archives_read_markers) content += "<store xmlns='urn:xmpp:hints'/>";
    }
    // The server discards a headline that is addressed to the server itself.
    send_stanza(absl::StrCat("<message to='", to ? jid_of({false, *to}) : "localhost", "' type='",
                             to ? "chat" : "headline", "'>", content, "</message>"));
  }

  void ping() override { send(ack_request); }

 private:
  enum class Phase { Authenticating, Binding, Open, Closing };

  struct Session {
    std::vector<std::size_t> groups = {};
    bool is_returning = false;
    Phase phase = Phase::Authenticating;
    std::size_t login_responses_due = 0;
    std::size_t stanzas_sent = 0;  // This count and the next start when stream management is enabled.
    std::size_t stanzas_received = 0;
    bool is_ack_requested = false;
  };

  struct Unaccepted {
    std::size_t stanza;
    std::size_t message;
  };

  std::string take_acks() override {
    if (!std::exchange(session_.is_ack_requested, false) || session_.phase != Phase::Open) return {};
    return absl::StrCat("<a xmlns='urn:xmpp:sm:3' h='", session_.stanzas_received, "'/>");
  }

  void send_stanza(const std::string& stanza) {
    send(stanza);
    ++session_.stanzas_sent;
  }

  std::size_t on_frame(std::string_view input) override {
    const std::size_t size = element_size(input);
    if (size == 0 || session_.phase == Phase::Closing) return size;
    last_input = Clock::now();
    const std::string_view element = input.substr(0, size);
    const std::string_view tag = between(element, "<", '>');
    const std::string_view name = tag.substr(0, tag.find_first_of(" /"));
    if (name == "failure" || name == "failed" || name == "stream:error" || contains(tag, " type='error'")) {
      fail(absl::StrCat("device ", context().user, " received an error: ", std::string(element)));
    }
    if (session_.phase != Phase::Open) {
      negotiate(name);
    } else if (name == "r") {
      session_.is_ack_requested = true;
      schedule_acks();
    } else if (name == "a") {
      on_ack(between(tag, " h='", '\''));
    } else if (name == "message" || name == "presence" || name == "iq") {
      ++session_.stanzas_received;
      on_stanza(name, element);
    }
    return size;
  }

  void negotiate(std::string_view name) {
    if (name == "stream:features" && session_.phase == Phase::Authenticating) {
      const std::string nul(1, '\0');
      send(absl::StrCat("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>",
                        absl::Base64Escape(absl::StrCat(nul, "u", context().user, nul, "bench")), "</auth>"));
    } else if (name == "success") {
      session_.phase = Phase::Binding;
      send(stream_header);
    } else if (name == "stream:features") {
      send(
          "<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>r</resource></bind></iq>");
    } else if (name == "iq") {
      send("<enable xmlns='urn:xmpp:sm:3'/>");
    } else if (name == "enabled") {
      start_session();
    }
  }

  void start_session() {
    session_.phase = Phase::Open;
    session_.login_responses_due = 1 + session_.groups.size();
    send_stanza("<presence/>");
    // This loads the user's archiving preferences into the server's cache, where a long-running server would have them.
    send_stanza("<iq type='get' id='prefs'><prefs xmlns='urn:xmpp:mam:2'/></iq>");
    for (const std::size_t group : session_.groups) {
      if (session_.is_returning) {
        query_archive(jid_of({true, group}), "");
      } else {
        send_stanza(absl::StrCat("<presence to='", jid_of({true, group}), "/u", context().user,
                                 "'><x xmlns='http://jabber.org/protocol/muc'/></presence>"));
      }
    }
  }

  void query_archive(const std::string& room, const std::string& after) {
    send_stanza(
        absl::StrCat("<iq type='set' id='archive' to='", room,
                     "'><query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'><max>50</max>",
                     after.empty() ? "" : absl::StrCat("<after>", after, "</after>"), "</set></query></iq>"));
  }

  void on_ack(std::string_view count) {
    std::size_t handled = 0;
    std::from_chars(count.data(), count.data() + count.size(), handled);
    while (!unaccepted_.empty() && unaccepted_.front().stanza <= handled) {
      const std::size_t message = unaccepted_.front().message;
      unaccepted_.pop();
      context().listener.on_accepted(message);
    }
  }

  void on_stanza(std::string_view name, std::string_view stanza) {
    if (name == "message") {
      if (const std::string_view text = between(stanza, "<body>", '<'); !text.empty()) {
        context().listener.on_message(context().user, text);
      } else if (!contains(stanza, "<subject")) {  // A room sends its subject to each member who joins.
        context().listener.on_notice();
      }
    } else if (name == "iq" && contains(stanza, " complete='false'")) {
      query_archive(std::string(between(stanza, " from='", '\'')), std::string(between(stanza, "<last>", '<')));
    } else if (name == "iq" || contains(stanza, " code='110'")) {  // This status confirms that the user has joined.
      if (--session_.login_responses_due == 0) context().listener.on_logged_in();
    }
  }

  Session session_;
  std::queue<Unaccepted> unaccepted_;
};

}  // namespace

std::unique_ptr<Client> make_xmpp_client(const Client::Context& context) {
  return std::make_unique<XmppClient>(context);
}

}  // namespace chasqui::bench::peers
