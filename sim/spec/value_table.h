// The values of request fields. A row applies to the fields whose full name ends with its key, and the first match
// counts. Booleans, enums and messages need no row.
//
// "|" separates the alternatives. "~" marks a rare one, which is usually invalid, and "-" leaves the field absent.
// "<name>" is a variable of values.cc. Each duration is one second more than a multiple of a step, so that nothing
// expires during a request.
#pragma once

#include <string_view>
#include <utility>

namespace chasqui::sim::spec {

inline constexpr std::pair<std::string_view, std::string_view> value_table[] = {
    // People and conversations.
    {"LoginRequest.handle", "<handle>|~nobody|~no!"},
    {"ChangePasswordRequest.handle", "<handle>|~nobody"},
    {"DeleteAccountRequest.handle", "<handle>|~nobody"},
    {"Lookup.handle", "<handle>|-|~nobody"},
    {".handle", "<new_handle>|~<handle>|~no!"},
    {"Lookup.user", "<id>|-"},
    {"SetGate.user", "<id>"},
    {"CreateReportRequest.user", "<user>|-|-"},
    {".user", "<user>|~nobody|~no!|~id:x"},
    {".users", "<user>|<other>"},
    {".members", "<other>"},
    {".bot", "<bot>|~<other>"},
    {".issuer", "<user>"},
    {".conversation", "<conversation>|~nobody|~two words"},
    {".conversations", "<conversation>"},
    {".to", "<conversation>|~nobody"},
    {".groups", "<conversation>|-"},
    {".q", "an| QUI|ana mam|beto|te|zzz"},

    // Messages.
    {"ReactionRequest.text", "yes| no "},
    {"StreamRequest.text", "I|I think|I think so|No"},
    {".text", "hello|hi @<handle> and @<handle>|all of you @everyone|see\thttps://page.example|~<long>|~"},
    {"Send.payload",
     "text: 'hey'|text: 'fwd' forwards: 1 mentions: <id>|text: 're' mentions: <id> about {kind: REPLY seq: "
     "<seq>}|sealed: 'x'|"
     "contact {name: 'Rosa' phone: '1'}|location {latitude_e7: -120464000 longitude_e7: 5 name: 'Lima'}|"
     "call {has_video: true id: 1}|call {outcome: BUSY duration_s: 3} about {kind: CALL_END seq: <seq>}|"
     "change {mute {user: <id>}} lasts_ms: 351000|change {mute {user: <id>}}"},
    {".outbox_seq", "<outbox_seq>"},
    {".known_seq", "<head>"},
    {".reply_to", "<seq>"},
    {".deleted_seq", "-"},
    {".first_seq", "<seq>|1|~900"},
    {".read_seq", "<seq>|0"},
    {"seq", "<seq>"},
    {".after", "<seq>|0"},
    {".before", "<seq>"},
    {"star", "<seq>"},
    {"SendRequest.attachments", "-|-|-|{}"},
    {"SendRequest.link_preview", "-|{}"},
    {".hash", "<upload>|~never uploaded, and 32 bytes big|~short"},
    {".size_bytes", "7"},
    {".type", "image/png|video/mp4|audio/ogg|text/plain"},
    {"Attachment.name", "file"},
    {"Attachment.url", "-"},
    {".width", "640"},
    {".height", "480"},
    {"LinkPreview.url", "https://page.example"},
    {"LinkPreviewRequest.url", " https://page.example"},
    {".image", "iVBORw0KGgoAAAANSUhEUg==|~!"},
    {".question", "When?"},
    {".options", "option <number>"},
    {".choices_max", "1|2"},
    {".votes", "0|1|~5"},
    {".timer_s", "0|8|71|351"},
    {".number", "1|2"},
    {".acknowledged", "0|1"},
    {".data", "offer"},

    // Groups.
    {".title", "Team|Banana"},
    {".description", "About us|Rules"},
    {"SetPermissionsRequest.send", "0|0|0|1|2"},
    {".secret", "<link_secret>|<link_secret>|-"},
    {"GroupLinkRequest.id", "<link_hash>"},
    {".max_uses", "1|2|9"},
    {".expires_in_s", "8|701|3501|3501"},
    {"GroupClaimRequest.value", "staff| sales|~ |~<long>"},

    // Logins.
    {"RegisterRequest.password", "password <number>|~password"},
    {"ResetPasswordRequest.password", "password <number>|~password"},
    {".new_password", "password <number>|~password"},
    {".password", "<password>|~wrong"},
    {"TotpRequest.code", "<totp>|~123456"},
    {".totp", "<totp>|~123456"},
    {".device_name", "phone|laptop|~a\ab"},
    {".secret_hash", "<secret_hash>|~short"},
    {".ends_device", "-|-|<device>"},
    {"CallSignal.device", "1|2|<device>|~0"},
    {"device", "<device>|~99"},
    {".link_s", "0|8|596|596|~601"},
    {"HookRequest.token", "unused"},
    {".token", "<reset_token>| https://chat.example/#reset=<reset_token>\n|~00"},
    {".invitation", "<invitation>|https://chat.example/#invite=<invitation>|~00"},

    // Single sign-on and SCIM.
    {".code", "<person>/Rosa/staff|<person>/Rosita/sales|<person>//|~<person>/<long>/none|~denied"},
    {".code_verifier", "verifier|~wrong"},
    {".code_challenge", "0123456789012345678901234567890123456789a-_|~0123456789012345678901234567890123456789a-!"},
    {"CallbackRequest.state",
     "0.0123456789abcd-_|8080.0123456789abcdef|~0.short|~0.<long>|~x.0123456789abcdef|~65536.0123456789abcdef|~0."
     "0123456789abcde!"},
    {".state", "0123456789abcd-_|~0123456789abcde!"},
    {".port", "8080"},
    {".origin", "https://other.example"},
    {".error", "denied"},
    {".error_description", "No"},
    {".ticket", "<ticket>|~wrong"},
    {".subject", "<subject>| <subject>|~ "},
    {"EmbeddedLoginRequest.external_id", "customer 1|customer 1|customer 1|customer 2"},
    {"FindGuestRequest.external_id", "customer 1|customer 2"},
    {"Attributes.external_id", "<subject>|<subject> |~<long>"},
    {".external_id", "<subject>|~ "},
    {".user_name", "<person>| <person>|~ |~<long>"},
    {"_name", "Rosa|Huaman||~<long>"},
    {".email", "rosa@mail.example|~<long>"},
    {"ScimIdRequest.id", "<id>|<id>|User|urn:ietf:params:scim:schemas:core:2.0:User"},
    {"ScimUpdateRequest.id", "<id>|~0"},
    {".attributes", "{}"},
    {".conditions", "{}|-"},
    {"ScimListRequest.filter", "-"},
    {".startIndex", "0|1|2"},
    {".count", "0|1|9"},

    // Settings.
    {"Setting.name", "nickname|~colour"},
    {"Setting.key", "<id>"},
    {"Setting.value", "Tata| Mama||~a\ab"},
    {".if_version", "<settings_version>|0"},
    {"AddDevice.name", "tablet|~a\ab"},
    {"TokenRequest.name", "script|~a\ab"},
    {"HookRequest.name", "alerts|~a\ab"},
    {".name", "Ana Quispe| Ana Mamani |Beto Anaya||~a\ab"},
    {"SetProfile.picture", "\x89PNG\r\n\x1a\n and more bytes||~text"},
    {"ProfileRequest.picture", "iVBORw0KGgoAAAANSUhEUg==||~!|~AAAA"},
    {"for_s", "8|351"},
    {"DisturbRequest.until_ms", "<later>|~<earlier>"},
    {".muted_until_ms", "0|<later>"},
    {".time_zone", "America/Lima|~Nowhere|~|~<long>"},
    {".days", "tue|mon|sun|~someday"},
    {".start", "17:30|7:05|22:00|~24:00|~1:5|~+1:00|~17.30"},
    {".end", "18:00|07:05|~1:60|~107:00"},
    {".endpoint", "https://push.example/ok| https://push.example/other|~https://push.example/gone|~ftp://push.example"},
    {".p256dh", "key"},
    {".auth", "<login>"},
    {".generic_text", "Psst"},

    // Administration.
    {".confine", "-|-|1"},
    {".scopes", "messages:read|messages:write|groups|profiles|embed|guests|scim|admin|~files|~hook"},
    {"WebhookRequest.url",
     "https://hooks.example/ok| "
     "https://hooks.example/ok|https://hooks.example/down|https://hooks.example/gone|~ftp://hooks.example"},
    {"GrantRequest.id",
     "<grant>|<grant>|<grant>|invitation.<invitation_hex>|~x|~key.1x|~device.x|~device.1.x|~invitation.x"},
    {".unknown_issuer", "-|-|-|1"},
    {"ReportRequest.id", "<report>"},
    {".id", "<report>|<invitation_id>"},
    {".suspend_user", "0|0|1"},
    {".reason", "spam"},
    {".note", "for Rosa"},
    {"Retention.period_s", "0|700001|~71"},
    {".period_s", "0|8|701"},
    {".actor", "<user>|-|~Ana Quispe"},
    {".target", "<user>|-|~a!b"},
    {".action", "-|-|-|user|Login.*|group.add|~unknown"},
    {".since_ms", "<earlier>"},
    {".until_ms", "<earlier>|-"},

    // Paging, and what clients leave to the server.
    {"AuditRequest.limit", "20|200"},
    {".limit", "2|5|200"},
    {".cursor", "-"},
    {".wait_s", "0"},
    {"_version", "-"},
    {".if_hides", "-"},
    {".own_seqs", "-"},
    {".history_epoch", "-"},
    {".may_defer_response", "-"},
    {".expirationTime", "-"},
};

}  // namespace chasqui::sim::spec
