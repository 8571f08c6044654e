#include "runtime/auth/password.h"

#include <gtest/gtest.h>
#include <sodium.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace chasqui {
namespace {

using Result = PasswordHashed::Result;

struct Answers {
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<PasswordHashed> all;
  std::function<void(PasswordHashed)> taker() {
    return [this](PasswordHashed answer) {
      const std::lock_guard lock(mutex);
      all.push_back(std::move(answer));
      changed.notify_all();
    };
  }
  bool wait(std::size_t count) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, std::chrono::seconds(60), [&] { return all.size() >= count; });
  }
};

PasswordWork verify(std::uint64_t call, std::string credential) {
  return {CallId(call), PasswordWork::Kind::Verify, std::move(credential)};
}

TEST(Password, a_password_is_known_again_and_another_is_not) {
  const std::string credential = hash_password(Secret("correct horse battery"));
  EXPECT_EQ(credential.substr(0, 10), "$argon2id$");
  EXPECT_EQ(credential.find("horse"), std::string::npos);
  EXPECT_TRUE(verify_password(credential, Secret("correct horse battery")));
  EXPECT_FALSE(verify_password(credential, Secret("correct horse batterz")));
}

TEST(Password, one_password_is_one_password_however_it_was_typed) {
  const Secret composed("caf\u00e9 con leche y az\u00facar");
  const Secret apart("cafe\u0301 con leche y azu\u0301car");
  for (const Secret* first : {&composed, &apart}) {
    const std::string credential = hash_password(*first);
    EXPECT_TRUE(verify_password(credential, composed));
    EXPECT_TRUE(verify_password(credential, apart));
    EXPECT_TRUE(verify_password(credential, Secret("caf\u00e9 con\u00a0leche y az\u00facar ")));
    EXPECT_FALSE(verify_password(credential, Secret("cafe con leche y azucar")));
    EXPECT_FALSE(verify_password(credential, Secret("Caf\u00e9 con leche y az\u00facar")));
  }
  EXPECT_FALSE(verify_password(hash_password(Secret("               a")), Secret("a")));
}

TEST(Password, a_credential_made_of_the_password_as_it_came_still_holds) {
  const auto as_it_came = [](std::string_view password) {
    std::array<char, crypto_pwhash_STRBYTES> out{};
    EXPECT_EQ(crypto_pwhash_str(out.data(), password.data(), password.size(), crypto_pwhash_OPSLIMIT_MIN,
                                crypto_pwhash_MEMLIMIT_MIN),
              0);
    return std::string(out.data());
  };
  for (const char* password :
       {"cafe\u0301 con leche", "caf\u00e9 con leche", " spaces around it ", "a\u00a0wide blank"}) {
    EXPECT_TRUE(verify_password(as_it_came(password), Secret(password))) << password;
  }
  EXPECT_TRUE(verify_password(as_it_came("cafe\u0301 con leche"), Secret("caf\u00e9 con leche")));
  EXPECT_TRUE(verify_password(as_it_came("caf\u00e9 con leche"), Secret("cafe\u0301 con leche")));
}

TEST(Password, without_a_credential_it_is_wrong_and_takes_as_long) {
  const std::string credential = hash_password(Secret("correct horse battery"));
  const auto seconds = [](auto work) {
    const auto begin = std::chrono::steady_clock::now();
    EXPECT_FALSE(work());
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  };
  const double wrong = seconds([&] { return verify_password(credential, Secret("wrong")); });
  const double nobody = seconds([&] { return verify_password("", Secret("wrong")); });
  // The same work; the machine's noise is not: a refusal without work would be a thousand times faster.
  EXPECT_GT(nobody, wrong / 5);
  EXPECT_LT(nobody, wrong * 5);
}

TEST(Password, a_damaged_credential_is_simply_wrong) {
  EXPECT_FALSE(verify_password("$argon2id$nonsense", Secret("x")));
  // A credential that wants 1 TB: as if 64 MiB could not be had.
  const std::string vast =
      "$argon2id$v=19$m=999999999,t=1,p=1$Y2hhc3F1aWNoYXNxdWkhIQ$"
      "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
  EXPECT_EQ(check_password(vast, Secret("x")), PasswordHashed::Result::Overloaded);
}

TEST(Password, over_the_limit_the_answer_is_overloaded_at_once) {
  Limits limits;
  limits.passwords_running_max = 1;
  limits.passwords_waiting_max = 2;
  Answers answers;
  PasswordPool pool(limits, answers.taker());
  for (std::uint64_t call = 1; call <= 20; call++) {
    pool.submit(verify(call, ""), Secret("x"));
  }
  ASSERT_TRUE(answers.wait(20));
  std::size_t overloaded = 0;
  for (const PasswordHashed& answer : answers.all) {
    overloaded += answer.result == Result::Overloaded ? 1 : 0;
  }
  EXPECT_GE(overloaded, 10U);
  EXPECT_LE(overloaded, 18U);
}

TEST(Secret, a_move_leaves_nothing_behind) {
  Secret first("something long enough for the heap");
  const Secret second(std::move(first));
  EXPECT_EQ(first.reveal(), "");  // NOLINT: what a move leaves is the point
  EXPECT_EQ(second.reveal(), "something long enough for the heap");
}

}  // namespace
}  // namespace chasqui
