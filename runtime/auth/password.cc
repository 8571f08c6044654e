#include "runtime/auth/password.h"

#include <sodium.h>

#include <array>
#include <cstdio>
#include <cstring>
#include <memory>

#include "runtime/auth/password_forms.h"

namespace chasqui {

namespace {

// Of a password that nobody has: with the same cost as a real one, and never a match.
constexpr const char* nobodys_credential =
    "$argon2id$v=19$m=65536,t=2,p=1$Y2hhc3F1aWNoYXNxdWkhIQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

using Result = PasswordHashed::Result;

// Overloaded: there were no 64 MiB for it, which says nothing of the password. crypto_pwhash_str_verify does not tell
// the two apart, so what it does is done here: "$argon2id$v=19$m=KIB,t=PASSES,p=1$SALT$HASH" is taken apart, and
// compared.
Result compare(const std::string& credential, const Secret& password) {
  const bool is_real = !credential.empty();
  const std::string_view bytes = password.reveal();
  unsigned long long memory_kib = 0;
  unsigned long long passes = 0;
  std::array<char, 32> salt_text{};
  std::array<char, 64> hash_text{};
  std::array<unsigned char, crypto_pwhash_SALTBYTES> salt{};
  std::array<unsigned char, 32> expected{};
  std::array<unsigned char, 32> hash{};
  const auto decode = [](const auto& text, auto& into) {
    std::size_t size = 0;
    return sodium_base642bin(into.data(), into.size(), text.data(), std::strlen(text.data()), nullptr, &size, nullptr,
                             sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0 &&
           size == into.size();
  };
  const int fields = std::sscanf(is_real ? credential.c_str() : nobodys_credential,
                                 "$argon2id$v=19$m=%9llu,t=%9llu,p=1$%31[^$]$%63[^$]", &memory_kib, &passes,
                                 salt_text.data(), hash_text.data());
  if (fields != 4 || !decode(salt_text, salt) || !decode(hash_text, expected)) return Result::Wrong;
  if (crypto_pwhash(hash.data(), hash.size(), bytes.data(), bytes.size(), salt.data(), passes, memory_kib * 1024,
                    crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return Result::Overloaded;
  }
  const bool is_same = sodium_memcmp(hash.data(), expected.data(), hash.size()) == 0;
  return is_real && is_same ? Result::Done : Result::Wrong;
}

PasswordHashed carry_out(CallId call, PasswordWork::Kind kind, const std::string& credential, const Secret& password) {
  PasswordHashed answer;
  answer.call = call;
  switch (kind) {
    case PasswordWork::Kind::Hash:
      answer.credential = hash_password(password);
      answer.result = answer.credential.empty() ? PasswordHashed::Result::Overloaded : PasswordHashed::Result::Done;
      return answer;
    case PasswordWork::Kind::Verify: answer.result = check_password(credential, password); return answer;
  }
  return answer;
}

}  // namespace

std::string hash_password(const Secret& password) {
  std::array<char, crypto_pwhash_STRBYTES> out{};
  const Secret canonical = canonical_password(password);
  const std::string_view bytes = canonical.reveal();
  if (crypto_pwhash_str_alg(out.data(), bytes.data(), bytes.size(), crypto_pwhash_OPSLIMIT_INTERACTIVE,
                            crypto_pwhash_MEMLIMIT_INTERACTIVE, crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return {};
  }
  return out.data();
}

// As it came first: a credential may have been made of the password as it came. Which forms are tried depends on the
// password alone, so the time tells nothing of an account.
Result check_password(const std::string& credential, const Secret& password) {
  const Result result = compare(credential, password);
  if (result != Result::Wrong) return result;
  const Secret other = other_form(password);
  return other.reveal().empty() ? result : compare(credential, other);
}

bool verify_password(const std::string& credential, const Secret& password) {
  return check_password(credential, password) == Result::Done;
}

PasswordPool::PasswordPool(const Limits& limits, std::function<void(PasswordHashed)> done)
    : done_(std::move(done)), worker_(limits.passwords_running_max, limits.passwords_waiting_max) {}

void PasswordPool::submit(const PasswordWork& work, Secret password) {
  // std::function wants a copyable job, and a Secret is not: it goes by a shared pointer.
  auto secret = std::make_shared<Secret>(std::move(password));
  const bool taken = worker_.submit([this, call = work.call, kind = work.kind, credential = work.credential, secret] {
    done_(carry_out(call, kind, credential, *secret));
  });
  if (!taken) {
    done_({work.call, PasswordHashed::Result::Overloaded, {}});
  }
}

}  // namespace chasqui
