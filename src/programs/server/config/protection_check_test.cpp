// Walks over every setting that has a Protection, and writes it in the forms that people type.

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

using KeysAndValues = std::vector<std::pair<std::string, std::string>>;

Result<std::string> protected_site_file(const std::string& path) {
  if (path == "/d/myid") {
    return "1";
  }
  if (path == "dynamic") {
    return "server.1=a:1:2;2181;2281\n";
  }
  if (path == "secret") {
    return "0123456789abcdef";
  }
  return "Server { D required user_a=b; }; Other { D required user_a=b; }; QuorumServer { D required user_a=b; };"
         "QuorumLearner { D required username=a password=b; };";
}

ConfigReading read_protected(const std::string& text, std::vector<FlagValue> flags = {}) {
  return read_config({.file_name = "zoo.cfg",
                      .file_text = "dataDir=/d\n" + text,
                      .flags = std::move(flags),
                      .read_file = protected_site_file});
}

std::string findings_of(const ConfigReading& reading) {
  std::string text;
  for (const Finding& finding : reading.findings) {
    text += describe(finding) + "\n";
  }
  return text;
}

// Returns a permissive configuration for a cluster member, with every port open so that all TLS settings matter. The
// line for `except` is left out.
std::string lax_site(std::string_view except) {
  const KeysAndValues lines = {{"clientPort", "2181"},
                               {"server.1", "a:1:2"},
                               {"server.2", "b:1:2"},
                               {"java.security.auth.login.config", "jaas"},
                               {"secureClientPort", "2281"},
                               {"ssl.keyStore.location", "k"},
                               {"ssl.quorum.keyStore.location", "k"},
                               {"admin.portUnification", "true"},
                               {"metricsProvider.httpPort", "7000"}};
  std::string text;
  for (const auto& [key, value] : lines) {
    text += key == except ? "" : fmt::format("{}={}\n", key, value);
  }
  return text + (except == "enforce.auth.schemes" ? "enforce.auth.enabled=true\n" : "");
}

struct ProtectionValues {
  std::string strict;
  std::string lax;
};

ProtectionValues values_of(const Setting& setting) {
  const bool is_yes_no = setting.kind == Kind::yes_no;
  switch (setting.protection) {
    case Protection::when_true:
      return {.strict = "true", .lax = "false"};
    case Protection::when_false:
      return {.strict = is_yes_no ? "no" : "false", .lax = is_yes_no ? "yes" : "true"};
    case Protection::address:
      return {.strict = "10.0.0.1", .lax = "0.0.0.0"};
    case Protection::client_auth:
      return {.strict = "need", .lax = "none"};
    case Protection::subtrees:
      return {.strict = "/vault,/keys", .lax = "/keys"};
    case Protection::allow_list:
      if (setting.name.ends_with("Protocols")) {
        return {.strict = "TLSv1.3", .lax = "TLSv1.2,TLSv1.3"};
      }
      if (setting.name.ends_with("ciphersuites")) {
        return {.strict = "TLS_AES_256_GCM_SHA384", .lax = "TLS_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384"};
      }
      return setting.name.ends_with("schemes") ? ProtectionValues{.strict = "sasl", .lax = "sasl,ip"}
                                               : ProtectionValues{.strict = "ruok", .lax = "*"};
    default:
      return setting.kind == Kind::integer ? ProtectionValues{.strict = "2299", .lax = "0"}
                                           : ProtectionValues{.strict = "Other", .lax = ""};
  }
}

std::vector<const Setting*> protective_settings() {
  std::vector<const Setting*> found;
  for (const Setting& setting : settings()) {
    if (setting.protection != Protection::none) {
      found.push_back(&setting);
    }
  }
  return found;
}

bool has_error_at(const ConfigReading& reading, const std::string& origin) {
  return std::ranges::any_of(reading.findings, [&origin](const Finding& finding) {
    return finding.severity == Finding::Severity::error && finding.origin == origin;
  });
}

bool is_in_force(const ConfigReading& reading, const Setting& setting, const std::string& value) {
  return std::ranges::any_of(reading.effective,
                             [&](const Effective& each) { return each.setting == &setting && each.value == value; });
}

std::vector<std::string> mistyped_keys(const std::string& name) {
  std::string upper = name;
  std::ranges::transform(upper, upper.begin(),
                         [](unsigned char c) { return c == '.' ? '_' : static_cast<char>(std::toupper(c)); });
  std::string swapped = name;
  std::swap(swapped[1], swapped[name[1] == name[2] ? 0 : 2]);
  std::vector<std::string> keys = {
      "-Dzookeeper." + name, "ZOO_" + upper,     lower(name),      upper, swapped, name + "s",
      name.substr(1),        "\"" + name + "\"", "\xC2\xA0" + name};
  std::erase(keys, name);
  return keys;
}

TEST(Protections, a_line_whose_key_has_no_effect_prevents_startup) {
  for (const Setting* setting : protective_settings()) {
    const std::string name(setting->name);
    const auto [strict, lax] = values_of(*setting);
    const std::string site =
        lax_site(name) + (setting->protection == Protection::when_set ? "" : fmt::format("{}={}\n", name, lax));
    std::vector<std::string> lines = {"zookeeper." + name, "JVMFLAGS=-Dzookeeper." + name,
                                      "dataLogDir=C:\\\\log\\\n" + name};
    for (const std::string& key : mistyped_keys(name)) {
      lines.push_back(key);
      EXPECT_TRUE(has_error_at(read_protected(site, {{key, strict, "--set"}}), "--set")) << key;
    }
    for (const std::string& line : lines) {
      const ConfigReading reading = read_protected(fmt::format("{}={}\n{}", line, strict, site));
      EXPECT_TRUE(has_error_at(reading, "zoo.cfg:2")) << line << "\n" << findings_of(reading);
    }
  }
}

TEST(Protections, a_switch_is_honoured_or_prevents_startup_in_every_spelling) {
  for (const Setting* setting : protective_settings()) {
    if (!setting->is_protection_switch()) {
      continue;
    }
    const std::string name(setting->name);
    const auto [strict, lax] = values_of(*setting);
    std::vector<std::string> forms = {strict + " # all",  strict + " // all", strict + ";", "\"" + strict + "\"",
                                      "'" + strict + "'", strict + "e",       "${PROTECT}"};
    const bool is_on = setting->protection == Protection::when_true;
    for (const auto& [yes, no] :
         KeysAndValues{{"yes", "no"}, {"on", "off"}, {"1", "0"}, {"TRUE", "FALSE"}, {"", "none"}}) {
      forms.push_back(is_on ? yes : no);
    }
    for (const std::string& form : forms) {
      const ConfigReading file = read_protected(fmt::format("{}={}\n{}", name, form, lax_site(name)));
      EXPECT_TRUE(has_error_at(file, "zoo.cfg:2") || is_in_force(file, *setting, strict)) << name << "=" << form;
      const ConfigReading flag = read_protected(lax_site(name), {{"zookeeper." + name, form, "--set"}});
      EXPECT_TRUE(has_error_at(flag, "--set") || is_in_force(flag, *setting, strict)) << name << "=" << form;
    }
    const ConfigReading twice = read_protected(fmt::format("{0}={1}\n{0}={2}\n{3}", name, strict, lax, lax_site(name)));
    EXPECT_EQ(has_error_at(twice, "zoo.cfg:2"), strict != setting->standard) << name;
  }
}

TEST(Protections, a_line_that_asks_for_nothing_more_is_no_error) {
  for (const Setting* setting : protective_settings()) {
    const std::string name(setting->name);
    const auto [strict, lax] = values_of(*setting);
    const std::string site = lax_site(name);
    std::vector<std::string> texts = {
        fmt::format("zookeeper.{0}={1}\n{0}={1}", name, strict), fmt::format(";{}={}", name, strict),
        fmt::format("colour=red # {}={}", name, strict), fmt::format("zookeeper.{0}={1}\n{0}={1}", name, lax)};
    if (setting->kind == Kind::lenient && setting->protection == Protection::when_true) {
      for (const char* off : {"no", "0", "\"false\"", "false # later"}) {
        texts.push_back(name + "=" + off);
      }
    }
    for (const std::string& text : texts) {
      const ConfigReading reading = read_protected(fmt::format("{}\n{}", text, site));
      EXPECT_FALSE(has_error_at(reading, "zoo.cfg:2")) << text << "\n" << findings_of(reading);
    }
  }
}

// A new setting whose name sounds like a protection must either have a Protection or be listed here.
TEST(Protections, every_setting_that_sounds_like_one_is_marked) {
  const std::set<std::string_view> grant_or_fail_closed = {"ensembleAuthName",
                                                           "letAnySaslUserDoX",
                                                           "admin.wantClientAuth",
                                                           "enableEagerACLCheck",
                                                           "security.auth_to_local",
                                                           "sslQuorumReloadCertFiles",
                                                           "audit.file",
                                                           "ssl.keyStore.location",
                                                           "ssl.quorum.keyStore.location",
                                                           "ssl.quorum.client.keyStore.location",
                                                           "quorum.auth.kerberos.servicePrincipal",
                                                           "quorum.auth.learner.saslLoginContext",
                                                           "quorum.auth.server.saslLoginContext"};
  const auto has_any = [](const std::string& name, std::initializer_list<const char*> parts) {
    return std::ranges::any_of(parts, [&name](const char* part) { return name.contains(part); });
  };
  for (const Setting& setting : settings()) {
    const std::string name = lower(setting.name);
    const bool sounds_so =
        has_any(name, {"ssl", "sasl", "auth", "secur", "secret", "acl", "audit", "https", "whitelist"}) &&
        !has_any(name, {"password", ".type", "super", "timeout"});
    if (sounds_so && setting.effect == Effect::active && !grant_or_fail_closed.contains(setting.name)) {
      EXPECT_NE(setting.protection, Protection::none) << setting.name;
    }
  }
}

TEST(Protections, harmless_lines_of_real_files_start) {
  for (const char* lines :
       {"zookeeper.4lw.commands.whitelist=*",
        "zookeeper.4lw.commands.whitelist=ruok,mntr",
        "zookeeper.skipACL=yes",
        "4lw.commands.whitelist=srvr\n4lw.commands.whitelist=*",
        "4lw.commands.whitelist=ruok, mntr # for the probes",
        "clientPortAddress=127.0.0.1\nclientPortAddress=0.0.0.0",
        "reconfigEnabled=false\nreconfigEnabled=true",
        "admin.enableServer=yes",
        "admin.enableServer=",
        "admin.enabled=true",
        "zookeeper.admin.serverAddress=0.0.0.0",
        "zookeeper.ssl.trustStore.location=/t",
        "ssl.client.auth=required",
        "ssl.trustStore.location=",
        "javax.net.ssl.trustStore=/t",
        "secureClientPort=2281\nssl.keyStore.location=k\nssl.clientAuth=none\nssl.trustStore.location=",
        "zookeeper.ssl.client.enable=true",
        "zookeeper.sasl.client=true",
        "zookeeper.set.acl=true",
        "client.secure=true",
        "zookeeper.allowSaslFailedClients=false",
        "allowSaslFailedClients=no",
        "quorum.auth.learner.loginContext=QuorumLearner",
        "zookeeper.superUser=zk",
        "metricsProvider.ssl.keyStore.location=/k",
        "metricsProvider.port=7000",
        "admin.port=8080",
        "enforce.auth.schemes=sasl",
        "secureClientPort=0",
        "server.1=a:1:2;2181;"}) {
    const ConfigReading reading = read_protected(std::string("clientPort=2181\n") + lines);
    EXPECT_TRUE(reading.is_usable()) << findings_of(reading);
  }
  const ConfigReading lifted =
      read_protected("clientPort=2181\naudit.enable=true", {{"audit.enable", "false", "--set"}});
  EXPECT_TRUE(lifted.is_usable() && findings_of(lifted).contains("was already set")) << "a flag overrides the file";
}

TEST(Protections, errors_name_the_cause_and_the_fix) {
  const std::string jaas = "java.security.auth.login.config=jaas\n";
  const std::string metrics = "metricsProvider.httpsPort=7\nmetricsProvider.ssl.keyStore.location=k\n";
  for (const auto& [lines, expected] : KeysAndValues{
           {"audit.enable=yes", "audit.enable: \"yes\" is read as false, as ZooKeeper does"},
           {"admin.enableServer=no", "write false (or true)"},
           {"clientPortAddress=", "would open the port on all interfaces"},
           {"secureClientPort=2281\nssl.keyStore.location=k\nssl.trustStore.location=", "no trusted authority"},
           {"secureClientPort=2281\nssl.keyStore.location=k", "set ssl.trustStore.location, or ssl.clientAuth=none"},
           {"client.portUnification=true\nssl.keyStore.location=k", "set ssl.trustStore.location"},
           {"admin.forceHttps=true\nadmin.needClientAuth=true\nssl.quorum.keyStore.location=k",
            "set ssl.quorum.trustStore.location, or admin.needClientAuth=false"},
           {"server.1=a:1:2\nserver.2=b:1:2\nsslQuorum=true\nssl.quorum.keyStore.location=k",
            "set ssl.quorum.trustStore.location, or ssl.quorum.clientAuth=none"},
           {"secureClientPort=2281\nssl.keyStore.location=k\njavax.net.ssl.trustStore=t",
            "did you mean ssl.trustStore.location?"},
           {"zookeeper.audit.enable=true", "write audit.enable or remove the line"},
           {"requireClientSASLAuth=true", "did you mean sessionRequireClientSASLAuth?"},
           {"admin.server.enabled=false", "did you mean admin.enableServer?"},
           {"enforce.auth=true", "did you mean enforce.auth.enabled?"},
           {"secureClientPort=2281\nsecureClientPort=0", "zoo.cfg:4 turns it off again"},
           {"4lw.commands.whitelist=srvr # not mntr, dump", "move the comment"},
           {jaas + "requireClientAuthScheme=sasl\nenforce.auth.enabled=true\nenforce.auth.schemes=digest",
            "admits digest"},
           {"metricsProvider.httpPort=7\nmetricsProvider.ssl.need.client.auth=true", "set metricsProvider.httpsPort"},
           {metrics, "set metricsProvider.ssl.trustStore.location"},
           {metrics + "metricsProvider.ssl.crl=true", "\"metricsProvider.ssl.crl\" cannot be honoured"},
           {"metricsProvider.httpsPort=7\nmetricsProvider.ssl.trustStore.location=t",
            "set metricsProvider.ssl.keyStore.location"},
           {"server.1=a:1:2;2181;2281", "secureClientPort needs a key"},
           {"server.1=a:1:2;2181;2281\nserver.1=a:1:2;2181", "but none here"},
           {"server.1=a:1:2;2181;tls", "is not a secure client port"},
           {"server.1=a:1:2;2181;2281\nsecureClientPort=2282", "differs from secureClientPort"},
           {"server.1=a:1:2;2181;10.0.0.1:2281\nsecureClientPortAddress=10.0.0.2",
            "differs from secureClientPortAddress"}}) {
    const ConfigReading reading = read_protected("clientPort=2181\n" + lines);
    EXPECT_FALSE(reading.is_usable()) << lines;
    EXPECT_TRUE(findings_of(reading).contains(expected)) << lines << "\n" << findings_of(reading);
  }
}

TEST(Protections, a_line_that_keeps_nothing_out_of_the_history_prevents_startup) {
  for (const char* list : {"vault",
                           "/vault/",
                           "/vault/*",
                           "/v?ult",
                           "/vault/.*",
                           "/app/{a,b}",
                           "/a;/b",
                           "/a /b",
                           "/a:/b",
                           "/a|/b",
                           "/vault # keys",
                           "/vault#keys",
                           "/vault // keys",
                           "\"/vault\"",
                           "/a,'/b'",
                           "[/a, /b]",
                           ",",
                           "/${TENANT}/keys",
                           "/a//b",
                           "/a,\n  /b",
                           "/a\nhistory.exclude=/b",
                           "/a\nhistory.exclude="}) {
    EXPECT_FALSE(read_protected(fmt::format("clientPort=2181\nhistory.exclude={}", list)).is_usable()) << list;
  }
  for (const char* line : {"history.excludePaths=/a", "history.exclude.1=/a", "history.exclusions=/a",
                           "history.ignore=/a", "history.disabled=true", "history=off", "history.enable=false"}) {
    EXPECT_FALSE(read_protected(fmt::format("clientPort=2181\n{}", line)).is_usable()) << line;
  }
  for (const char* lines :
       {"history.exclude=/a, /b/c-d_e.f ,/kafka/host:9092", "history.exclude=/a/b\nhistory.exclude=/a",
        "history.exclude=/a,\\\n  /b", "history.enabled=false\nhistory.excludes=/a", "history.disabled=false"}) {
    const ConfigReading reading = read_protected(fmt::format("clientPort=2181\n{}", lines));
    EXPECT_TRUE(reading.is_usable()) << findings_of(reading);
  }
  for (const char* list : {"", "/my keys"}) {
    const ConfigReading reading = read_protected(fmt::format("clientPort=2181\nhistory.exclude={}", list));
    EXPECT_TRUE(reading.is_usable() && findings_of(reading).contains("history.exclude")) << list;
  }
}

TEST(Protections, a_port_without_a_trust_store_asks_for_no_certificate) {  // S-705
  for (const char* value : {"none", "want"}) {
    const ConfigReading reading = read_protected(
        fmt::format("secureClientPort=2281\nssl.keyStore.location=k\nssl.clientAuth={}\nadmin.forceHttps=true\n"
                    "admin.wantClientAuth=true\nssl.quorum.keyStore.location=k",
                    value));
    ASSERT_TRUE(reading.is_usable() && reading.config.client_tls && reading.config.admin.tls) << findings_of(reading);
    EXPECT_EQ(reading.config.client_tls->tls.client_auth, net::tls::ClientAuth::none);
    EXPECT_EQ(reading.config.admin.tls->client_auth, net::tls::ClientAuth::none);
  }
}

TEST(Protections, the_own_server_line_opens_its_secure_port) {
  const std::string store = "ssl.keyStore.location=k\nssl.trustStore.location=t\n";
  for (const char* lines :
       {"server.1=a:1:2;2181;2281", "dynamicConfigFile=dynamic", "server.1=a:1:2;2181;2281\nsecureClientPort=2281",
        "server.1=a:1:2;2181;2281\nserver.2=b:1:2;2182;2282"}) {
    const ConfigReading reading = read_protected(store + lines);
    ASSERT_TRUE(reading.is_usable() && reading.config.client_tls) << findings_of(reading);
    EXPECT_EQ(reading.config.client_tls->port, 2281);
    EXPECT_TRUE(reading.config.has_plain_port);
  }
  const ConfigReading only_tls = read_protected(store + "server.1=a:1:2;;[::1]:2281");
  ASSERT_TRUE(only_tls.is_usable() && only_tls.config.client_tls) << findings_of(only_tls);
  EXPECT_EQ(only_tls.config.client_tls->listen_host, "::1");
  EXPECT_FALSE(only_tls.config.has_plain_port);
}

}  // namespace
}  // namespace quorate::server
