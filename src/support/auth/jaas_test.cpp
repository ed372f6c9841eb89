#include "support/auth/jaas.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::auth {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

std::string jaas_value(const std::string& written) {
  const auto file = parse_jaas("S { M required v=" + written + "; };", {{"user.home", "/home/bob"}});
  return file ? std::string(file->sections[0].modules[0].option("v")) : file.error().message;
}

TEST(Jaas, reads_sections_modules_and_comments) {
  const auto file = parse_jaas(R"(// users
    Server { /* two
      modules */ org.apache.zookeeper.server.auth.DigestLoginModule REQUIRED
        user_bob="old" user_bob="a//b" user_kafka-1.x=plain "user_a@b"="/*c*/";
      com.sun.security.auth.module.Krb5LoginModule optional useKeyTab=TRUE;
    };
    "Client" { M sufficient username="bob" password=""; };
    Empty {};)");
  ASSERT_TRUE(file) << file.error().message;
  const JaasSection& server = *file->find("Server");
  EXPECT_THAT(server.users(), ElementsAre(Pair("a@b", "/*c*/"), Pair("bob", "a//b"), Pair("kafka-1.x", "plain")));
  EXPECT_TRUE(server.kerberos()->is_true("useKeyTab"));
  EXPECT_EQ(server.digest_login(), nullptr);
  EXPECT_EQ(file->find("Client")->digest_login()->option("username"), "bob");
  EXPECT_TRUE(file->find("Empty")->modules.empty());
  EXPECT_EQ(file->find("server"), nullptr);
}

TEST(Jaas, escapes_and_properties_are_those_of_java) {
  EXPECT_EQ(jaas_value(R"("a\"b\\c\td\q")"), "a\"b\\c\tdq");
  EXPECT_EQ(jaas_value(R"("\101\477\351")"), "A'7\xC3\xA9");
  EXPECT_EQ(jaas_value(R"("${user.home}${/}k")"), "/home/bob/k");
  EXPECT_EQ(jaas_value(R"("$a${{b}}${c")"), "$a${{b}}${c");
}

TEST(Jaas, errors_name_the_line_and_quote_nothing) {
  for (const char* text :
       {"S {\n M required p=\"hunter2\" };", "S {\n M required p=\"hunter2;\n };", "S {\n M hunter2; };",
        "S {\n M required hunter2; };", "S {\n M required p=2hunter2; };", "S {\n M required p='hunter2'; };",
        "S {\n M required p=\"${hunter2}\"; };", "S {\n M required p=hunter2; }", "hunter2 {};\nhunter2 {};",
        "\n/* hunter2", "\n# hunter2", "S {\n M required p=/hunter2; };", "S {\n M required p=\"hunter2\\", "S\n{"}) {
    const auto file = parse_jaas(text);
    ASSERT_FALSE(file) << text;
    EXPECT_THAT(file.error().message, testing::StartsWith("line 2: ")) << text;
    EXPECT_THAT(file.error().message, testing::Not(HasSubstr("hunter"))) << text;
  }
}

TEST(Jaas, slips_are_named) {
  for (const auto& [text, slip] : {std::pair("Server\u00A0{ M required; };", "no-break space"),
                                   std::pair("S { M required user_bob=\u201Cx\u201D; };", "typographic quotes"),
                                   std::pair("S { M required p=\"x\"; # bob\n};", "must begin with //")}) {
    const auto file = parse_jaas(text);
    ASSERT_FALSE(file) << text;
    EXPECT_THAT(file.error().message, HasSubstr(slip));
  }
  EXPECT_EQ(jaas_value("\"#\u00A0\u201C\""), "#\u00A0\u201C");
}

TEST(Jaas, files_that_cannot_be_used_are_named) {
  EXPECT_EQ(load_jaas("/nonexistent/jaas.conf").error().code, ErrorCode::not_found);
  EXPECT_THAT(load_jaas("/").error().message, HasSubstr("cannot read the JAAS file /"));
  EXPECT_THAT(load_jaas("/dev/zero").error().message, HasSubstr("larger than 1 MiB"));
}

}  // namespace
}  // namespace quorate::auth
