#include "runtime/auth/password_forms.h"
#include "absl/strings/str_cat.h"
#include "core/gateway/name_text.h"

#include <utf8proc.h>

#include <cstdlib>
#include <string_view>

namespace chasqui {
namespace {

utf8proc_int32_t plain_blank(utf8proc_int32_t character, void*) {
  constexpr utf8proc_int32_t byte_order_mark = 0xFEFF;
  const bool is_blank = utf8proc_category(character) == UTF8PROC_CATEGORY_ZS || character == byte_order_mark;
  return is_blank ? ' ' : character;
}

// What is no UTF-8 has one form only.
Secret mapped(const Secret& password, utf8proc_option_t form, utf8proc_custom_func map_character) {
  const std::string_view bytes = password.reveal();
  utf8proc_uint8_t* out = nullptr;
  const auto options = static_cast<utf8proc_option_t>(form | UTF8PROC_STABLE);
  const utf8proc_ssize_t size =
      utf8proc_map_custom(reinterpret_cast<const utf8proc_uint8_t*>(bytes.data()),
                          static_cast<utf8proc_ssize_t>(bytes.size()), &out, options, map_character, nullptr);
  if (size < 0) return Secret(bytes);
  Secret secret({reinterpret_cast<const char*>(out), static_cast<std::size_t>(size)});
  sodium_memzero(out, static_cast<std::size_t>(size));
  std::free(out);  // NOLINT: utf8proc's malloc
  return secret;
}

}  // namespace

Secret canonical_password(const Secret& password) {
  const Secret composed = mapped(password, UTF8PROC_COMPOSE, plain_blank);
  std::string_view bytes = composed.reveal();
  while (bytes.starts_with(' ')) bytes.remove_prefix(1);
  while (bytes.ends_with(' ')) bytes.remove_suffix(1);
  // Who takes mostly spaces for a password means them.
  return Secret(bytes.size() * 2 < composed.reveal().size() ? composed.reveal() : bytes);
}

Secret other_form(const Secret& password) {
  Secret canonical = canonical_password(password);
  if (canonical.reveal() != password.reveal()) return canonical;
  Secret apart = mapped(password, UTF8PROC_DECOMPOSE, nullptr);
  return apart.reveal() != password.reveal() ? std::move(apart) : Secret("");
}

std::string password_length_fault(std::string_view password, bool is_new, const Limits& limits) {
  if (password.size() > limits.password_bytes_max)
    return absl::StrCat("the password is longer than ", limits.password_bytes_max, " bytes: choose a shorter one");
  if (!is_new) return "";
  const Secret composed = mapped(Secret(password), UTF8PROC_COMPOSE, nullptr);
  if (gateway::points_in(composed.reveal()) >= limits.password_bytes_min) return "";
  return absl::StrCat("the password is shorter than ", limits.password_bytes_min,
                      " characters: choose a longer one, such as a sentence");
}

}  // namespace chasqui
