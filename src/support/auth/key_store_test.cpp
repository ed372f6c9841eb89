// The stores in testdata/ hold one throw-away key and its self-signed certificate, under the password "changeit".
// The JDK's keytool wrote them, except for legacy.p12 (openssl pkcs12 -export -legacy, which encrypts as Java 8 does).

#include "support/auth/key_store.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <string>

#include "support/base/text_encoding.hpp"

namespace quorate::auth {
namespace {

using testing::HasSubstr;

StoreFile sample_store(const std::string& name, const std::string& password = "changeit") {
  const std::string here = __FILE__;
  return {.path = here.substr(0, here.rfind('/')) + "/testdata/" + name, .password = password, .password_path = ""};
}

std::string store_error(const Result<std::string>& result) {
  return result ? "no error" : result.error().message;
}

TEST(key_store, every_format_gives_the_same_key_and_certificate) {
  const std::string pem = load_key_store(sample_store("key.jks")).value();
  EXPECT_THAT(pem, HasSubstr("BEGIN PRIVATE KEY"));
  EXPECT_EQ(load_key_store(sample_store("key.p12")).value(), pem);
  EXPECT_EQ(load_key_store(sample_store("legacy.p12")).value(), pem);
  const std::string certificate = pem.substr(pem.find("-----BEGIN CERTIFICATE"));
  EXPECT_EQ(decode_key_store(certificate + pem.substr(0, pem.size() - certificate.size()), "").value(), pem);
  for (const char* name : {"trust.jks", "trust.p12", "key.jks", "key.p12"}) {
    EXPECT_EQ(load_trust_store(sample_store(name)).value(), certificate) << name;
  }
  EXPECT_EQ(load_trust_store(sample_store("trust.jks", "")).value(), certificate);
  EXPECT_EQ(decode_trust_store(pem, "").value(), certificate);
}

TEST(key_store, pem_files_may_be_joined_and_indented) {
  const std::string one = load_trust_store(sample_store("trust.jks")).value();
  const std::string mark(byte_order_mark);
  std::string indented;
  for (const char c : one) {
    indented += c == '\n' ? "\r\n    " : std::string(1, c);
  }
  const auto texts = {mark + one + mark + one, one.substr(0, one.size() - 1) + one,
                      one.substr(0, one.size() - 1) + mark + one, one + "  " + indented};
  for (const std::string& text : texts) {
    EXPECT_EQ(decode_trust_store(text, "").value_or("refused"), one + one) << text;
  }
}

TEST(key_store, an_item_in_another_encoding_is_not_skipped) {
  const std::string one = load_trust_store(sample_store("trust.jks")).value();
  std::string wide = "\xFF\xFE";
  for (const char c : one) {
    wide.append({c, '\0'});
  }
  EXPECT_EQ(decode_trust_store(wide, "").value(), one);
  EXPECT_THAT(store_error(decode_trust_store(one + wide, "")), HasSubstr("NUL bytes"));
  EXPECT_THAT(store_error(decode_trust_store(wide + one, "")), HasSubstr("NUL bytes"));
}

TEST(key_store, the_number_of_keys_is_limited) {
  const std::string pem = load_key_store(sample_store("key.jks")).value();
  const std::string key = pem.substr(0, pem.find("-----BEGIN CERTIFICATE"));
  std::string many = pem;
  for (std::size_t count = 0; count < store_keys_max; ++count) {
    many += key;
  }
  EXPECT_THAT(store_error(decode_key_store(many, "")), HasSubstr("has more than 256 keys"));
}

TEST(key_store, errors_name_the_file_and_never_the_password) {
  for (const char* name : {"key.jks", "key.p12"}) {
    const std::string error = store_error(load_key_store(sample_store(name, "hunter2")));
    EXPECT_THAT(error, HasSubstr(std::string(name) + " cannot be opened: the password is wrong"));
    EXPECT_THAT(error, testing::Not(HasSubstr("hunter2")));
    EXPECT_THAT(store_error(load_key_store(sample_store(name, ""))), HasSubstr("needs a password"));
  }
  EXPECT_THAT(store_error(load_key_store(sample_store("trust.jks"))), HasSubstr("contains no private key"));
  EXPECT_THAT(store_error(load_key_store(sample_store("absent"))), HasSubstr("absent cannot be read"));
  EXPECT_THAT(store_error(load_key_store(sample_store(""))), HasSubstr("is not a regular file"));
  EXPECT_THAT(store_error(decode_key_store("hello", "")), HasSubstr("is not a PEM, PKCS12 or JKS file"));
}

TEST(key_store, a_store_that_is_cut_short_or_changed_is_refused) {
  const std::string jks = read_store(sample_store("key.jks")).value().bytes;
  for (std::size_t at = 0; at < jks.size(); ++at) {
    std::string changed = jks;
    changed[at] = static_cast<char>(changed[at] ^ 0x40);
    EXPECT_FALSE(decode_key_store(changed, "changeit")) << at;
    EXPECT_FALSE(decode_trust_store(jks.substr(0, at), "")) << at;
  }
  const std::string pem = load_trust_store(sample_store("trust.jks")).value();
  EXPECT_THAT(store_error(decode_trust_store(pem + pem.substr(0, 200), "")), HasSubstr("damaged certificate"));
}

TEST(key_store, fips_mode_is_not_taken_for_a_wrong_password) {
  ASSERT_EQ(::EVP_default_properties_enable_fips(nullptr, 1), 1);
  const Result<std::string> loaded = load_key_store(sample_store("key.p12"));
  ASSERT_EQ(::EVP_default_properties_enable_fips(nullptr, 0), 1);
  EXPECT_THAT(store_error(loaded), HasSubstr("FIPS mode: convert it to PEM"));
}

}  // namespace
}  // namespace quorate::auth
