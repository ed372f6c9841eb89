// Configuration tables: every spelling, every kind of bad value, and what becomes of a file (operations 1.1 to 1.5).

#include "programs/server/config/config.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <gtest/gtest.h>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "programs/server/config/properties.hpp"
#include "replicated_log/formats/server_line.hpp"

namespace quorate::server {
namespace {

ConfigReading read(const std::string& text, std::vector<FlagValue> flags = {}) {
  return read_config(ConfigInput{.file_name = "zoo.cfg",
                                 .file_text = text,
                                 .flags = std::move(flags),
                                 .read_file = [](const std::string& path) -> Result<std::string> {
                                   if (path == "servers.dynamic") {
                                     return "server.3=a:2888:3888;2199\nversion=100000000\n";
                                   }
                                   if (path == "/d/myid") {
                                     return "2\n";
                                   }
                                   return failure(ErrorCode::not_found, "cannot be read");
                                 }});
}

// A file that is complete but for the lines under test.
ConfigReading read_more(const std::string& lines, std::vector<FlagValue> flags = {}) {
  return read("dataDir=/d\nclientPort=2181\n" + lines, std::move(flags));
}

// "error zoo.cfg:3 text" of the findings that are not mere notes.
std::vector<std::string> complaints(const ConfigReading& reading) {
  std::vector<std::string> lines;
  for (const Finding& finding : reading.findings) {
    if (finding.severity != Finding::Severity::note) {
      lines.push_back(describe(finding));
    }
  }
  return lines;
}

std::string join(const std::vector<std::string>& lines) {
  std::string all;
  for (const std::string& line : lines) {
    all += line + "\n";
  }
  return all;
}

const Effective* find_effective(const ConfigReading& reading, std::string_view name) {
  for (const Effective& each : reading.effective) {
    if (each.setting->name == name) {
      return &each;
    }
  }
  return nullptr;
}

TEST(properties, syntax_of_operations_1_1) {
  struct Case {
    const char* text;
    std::vector<Property> expected;
  };
  const std::vector<Case> cases = {
      {"a=b", {{"a", "b", 1}}},
      {"a:b\nc d", {{"a", "b", 1}, {"c", "d", 2}}},
      {"  a  =  b  ", {{"a", "b", 1}}},
      {"a\t:\tb=c", {{"a", "b=c", 1}}},
      {"# a=b\n! c=d\n\n  # e\nf=g", {{"f", "g", 5}}},
      {"a=b\\\n   c\\\n  d\ne=f", {{"a", "bcd", 1}, {"e", "f", 4}}},
      {"a=b\\\\\nc=d", {{"a", "b\\", 1}, {"c", "d", 2}}},
      {"a\\=b\\:c\\ d=e", {{"a=b:c d", "e", 1}}},
      {"a=\\tb\\n", {{"a", "b", 1}}},
      {"a=x\\ty", {{"a", "x\ty", 1}}},
      {"a=\\u00e4\\u20AC\\u0041",
       {{"a",
         "\xC3\xA4\xE2\x82\xAC"
         "A",
         1}}},
      {"a", {{"a", "", 1}}},
      {"=b", {{"", "b", 1}}},
      {"a=b\r\nc=d\re=f", {{"a", "b", 1}, {"c", "d", 2}, {"e", "f", 3}}},
      {"a=b\na=c", {{"a", "b", 1}, {"a", "c", 2}}},
      {"a=b\\", {{"a", "b", 1}}},
      {"# comment \\\na=b", {{"a", "b", 2}}},
  };
  for (const Case& sample : cases) {
    const auto properties = parse_properties(sample.text);
    ASSERT_TRUE(properties.has_value()) << sample.text;
    EXPECT_EQ(*properties, sample.expected) << sample.text;
  }
}

TEST(properties, a_malformed_unicode_escape_is_an_error_with_its_line) {
  for (const char* text : {"a=b\nc=\\u12", "a=b\nc=\\u12g4", "a=b\nc=\\u-123"}) {
    const auto properties = parse_properties(text);
    ASSERT_FALSE(properties.has_value()) << text;
    EXPECT_NE(properties.error().message.find("line 2"), std::string::npos);
  }
}

TEST(settings, every_spelling_of_every_setting_is_found) {
  for (const Setting& setting : settings()) {
    std::istringstream rest{std::string(setting.spellings)};
    std::vector<std::string> spellings{std::string(setting.name)};
    for (std::string more; rest >> more;) {
      spellings.push_back(more);
    }
    for (const std::string& spelling : spellings) {
      EXPECT_EQ(find_setting(spelling), &setting) << spelling;
    }
  }
}

TEST(settings, no_two_settings_share_a_spelling_or_a_flag) {
  std::set<std::string> flags;
  std::set<std::string_view> names;
  for (const Setting& setting : settings()) {
    EXPECT_TRUE(flags.insert(flag_of(setting)).second) << setting.name;
    EXPECT_TRUE(names.insert(setting.name).second) << setting.name;
    EXPECT_FALSE(setting.meaning.empty()) << setting.name;
  }
}

TEST(settings, every_default_is_a_value_that_the_reader_takes) {
  for (const Setting& setting : settings()) {
    if (setting.standard.empty() || setting.kind == Kind::secret) {
      continue;
    }
    const ConfigReading reading = read_more("\n" + std::string(setting.name) + "=" + std::string(setting.standard));
    EXPECT_TRUE(reading.is_usable()) << join(complaints(reading));
  }
}

TEST(settings, flags_are_spelled_as_people_type_them) {
  EXPECT_EQ(flag_of(*find_setting("tickTime")), "--tick-time");
  EXPECT_EQ(flag_of(*find_setting("jute.maxbuffer")), "--jute-maxbuffer");
  EXPECT_EQ(flag_of(*find_setting("4lw.commands.whitelist")), "--4lw-commands-whitelist");
  EXPECT_EQ(flag_of(*find_setting("skipACL")), "--skip-acl");
  EXPECT_EQ(flag_of(*find_setting("maxClientCnxns")), "--max-client-cnxns");
}

TEST(settings, a_slip_of_the_finger_gets_a_suggestion_and_nonsense_none) {
  EXPECT_EQ(nearest_setting("tickTme"), "tickTime");
  EXPECT_EQ(nearest_setting("ticktime"), "tickTime");
  EXPECT_EQ(nearest_setting("snapCont"), "snapCount");
  EXPECT_EQ(nearest_setting("maxClientConnections"), "");
  EXPECT_EQ(nearest_setting("maxClientCnxn"), "maxClientCnxns");
  EXPECT_EQ(nearest_setting("4lw.command.whitelist"), "4lw.commands.whitelist");
  EXPECT_EQ(nearest_setting("colour"), "");
  EXPECT_EQ(nearest_setting(std::string(100000, 'x')), "");
}

TEST(config, without_a_file_the_embedded_defaults_hold) {
  const ConfigReading reading = read_config(ConfigInput{});
  EXPECT_TRUE(reading.is_usable());
  EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));
  const Config standard;
  EXPECT_EQ(reading.config.listen_host, "127.0.0.1");
  EXPECT_EQ(reading.config.port, standard.port);
  EXPECT_EQ(reading.config.data_directory, standard.data_directory);
  EXPECT_EQ(reading.config.tick_ms, standard.tick_ms);
  EXPECT_EQ(reading.config.frame_bytes_max, standard.frame_bytes_max);
  EXPECT_EQ(reading.config.snapshot_log_bytes, standard.snapshot_log_bytes);
  EXPECT_EQ(reading.config.segment_bytes, standard.segment_bytes);
  EXPECT_TRUE(reading.config.segments_grow && reading.config.snapshot_entries_grow);
  EXPECT_EQ(reading.config.four_letter_words, standard.four_letter_words);
}

TEST(config, a_zoo_cfg_as_everybody_has_one) {
  const ConfigReading reading = read(
      "# The number of milliseconds of each tick\ntickTime=2000\ninitLimit=10\nsyncLimit=5\n"
      "dataDir=/var/lib/zookeeper\nclientPort=2182\nautopurge.snapRetainCount=3\nautopurge.purgeInterval=1\n"
      "admin.enableServer=false\n4lw.commands.whitelist=ruok, mntr\n");
  EXPECT_TRUE(reading.is_usable());
  EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));  // Purging is done in any case.
  EXPECT_EQ(reading.config.port, 2182);
  EXPECT_EQ(reading.config.listen_host, "");
  EXPECT_EQ(reading.config.data_directory, "/var/lib/zookeeper");
  EXPECT_EQ(reading.config.log_directory, "/var/lib/zookeeper");
  EXPECT_EQ(reading.config.tick_ms, 2000);
  EXPECT_EQ(reading.config.min_session_timeout_ms, 4000);
  EXPECT_EQ(reading.config.max_session_timeout_ms, 40000);
  EXPECT_EQ(reading.config.four_letter_words, (std::vector<std::string>{"ruok", "mntr"}));
}

// One line each: what is written, and that the complaint names the line and what to do.
TEST(config, bad_values_are_errors_with_line_and_remedy) {
  struct Case {
    const char* line;
    const char* complaint;
  };
  const std::vector<Case> cases{
      {"readLevel=fresh", "readLevel: \"fresh\" is not a read level; write session, linearizable or lease"},
      {"tickTime=abc", "\"abc\" is not a whole decimal number (ms)"},
      {"tickTime=", "not a whole decimal number"},
      {"tickTime=12 34", "not a whole decimal number"},
      {"tickTime=1.5", "not a whole decimal number"},
      {"tickTime=0x10", "not a whole decimal number"},
      {"tickTime=99999999999999999999", "not a whole decimal number"},
      {"tickTime=0", "out of range (1 to 3600000); the nearest value is 1"},
      {"tickTime=-5", "the nearest value is 1"},
      {"standaloneEnabled=on", "neither true nor false; write true"},
      {"sslQuorum=no", "neither true nor false; write false"},
      {"multiAddress.enabled=yes", "neither true nor false; write true"},
      {"quorum.auth.enableSasl=on", "neither true nor false"},
      {"quorum.auth.serverRequireSasl=on", "neither true nor false"},
      {"quorum.auth.learnerRequireSasl=on", "neither true nor false"},
      {"standaloneEnabled=false", "standaloneEnabled=false needs a server line"},
      {"server.1=a:1:2|b:3:4", "server.1 has several addresses, but multiAddress.enabled is not set"},
      {"dataLogDir=", "dataLogDir is empty"},
      {"minSessionTimeout=70000", "minSessionTimeout is 70000 ms, which exceeds maxSessionTimeout of 60000 ms"},
      {"maxSessionTimeout=100", "which exceeds maxSessionTimeout of 100 ms"},
      {"minSessionTimeout=1\nmaxSessionTimeout=0", "maxSessionTimeout: 0 is not a valid session timeout"},
      {"secureClientPort=2281", "secureClientPort needs a key and a certificate"},
      {"client.portUnification=true", "client.portUnification needs a key and a certificate"},
      {"enforce.auth.enabled=true", "enforce.auth.schemes is missing"},
      {"sessionRequireClientSASLAuth=true", "reject every client"},
      {"server.1=a:1:2;3\nserver.2=b:1:2;3\nsslQuorum=true", "sslQuorum needs a key and a certificate"},
      {"authProvider.1=com.example.Mine", "Java classes cannot be loaded"},
      {"server.1=a:1:2:observer", "only observers are listed"},
      {"server.1=a:1:2\nserver.2=b:1:2:observer", "observers cannot follow a standalone server"},
      {"server.1=a:1:2\nserver.2=a:1:3", "server.2 and server.1 have the same address a:1"},
      {"server.2=a:1:2\nserver.9223372036854775808=b:1:2", "must be 0 to 9223372036854775807"},
      {"server.2=a:1:2;2182\nserver.3=b:1:2", "the client port 2182 here differs from clientPort at zoo.cfg:2"},
      {"peerType=boss\nserver.2=a:1:2\nserver.3=b:1:2", "neither participant nor observer"},
      {"electionTimeout=300\nserver.2=a:1:2\nserver.3=b:1:2", "write at least four times heartbeatInterval"},
      {"myid=4\nserver.2=a:1:2\nserver.3=b:1:2", "this server's id is 4, but there is no line server.4"},
      {"server.-1=a:1:2", "does not end in a number"},
      {"server.1=a:1:1", "must differ"},
      {"dynamicConfigFile=nowhere", "dynamicConfigFile nowhere: cannot be read"},
  };
  for (const Case& sample : cases) {
    const ConfigReading reading = read_more(sample.line);
    EXPECT_FALSE(reading.is_usable()) << sample.line;
    const std::string all = join(complaints(reading));
    EXPECT_NE(all.find(sample.complaint), std::string::npos) << sample.line << "\n" << all;
    EXPECT_TRUE(all.find("zoo.cfg:3: error") != std::string::npos || all.find("zoo.cfg:4: error") != std::string::npos)
        << all;
  }
}

TEST(config, lists_are_trimmed_of_all_white_space) {
  const ConfigReading reading = read_more("4lw.commands.whitelist=ruok,\\tmntr\\t ,\\n stat");
  EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));
  EXPECT_EQ(reading.config.four_letter_words, (std::vector<std::string>{"ruok", "mntr", "stat"}));
}

TEST(config, enforced_schemes_need_a_provider) {
  EXPECT_FALSE(read_more("enforce.auth.enabled=true\nenforce.auth.schemes=digest,sasl").is_usable());
  const ConfigReading good = read_more("enforce.auth.enabled=true\nenforce.auth.schemes=digest, ip");
  EXPECT_TRUE(good.is_usable());
  EXPECT_EQ(good.config.enforced_schemes, (std::vector<std::string>{"digest", "ip"}));
}

TEST(config, warnings_name_line_and_suggestion_and_do_not_stop_the_start) {
  struct Case {
    const char* line;
    const char* complaint;
  };
  const std::array<Case, 10> cases{{
      {"tickTme=2000", "zoo.cfg:3: warning: unknown setting \"tickTme\" is ignored; did you mean tickTime?"},
      {"colour=red", "zoo.cfg:3: warning: unknown setting \"colour\" is ignored"},
      {"forceSync=no", "zoo.cfg:3: warning: forceSync=no: writes are acknowledged before they are on disk"},
      {"skipACL=yes", "ACLs are not checked"},
      {"extendedTypesEnabled=yes", "read as false, as ZooKeeper does"},
      {"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "no client can log in with SASL"},
      {"ssl.keyStore.location=/k", "TLS for clients needs secureClientPort"},
      {"server.1=a:1:2", "only one server line: running standalone"},
      {"4lw.commands.whitelist=ruok, mtnr", "zoo.cfg:3: warning: there is no four-letter word \"mtnr\""},
      {"clientPort=2182", "zoo.cfg:3: warning: clientPort was already set at zoo.cfg:2; the last one wins"},
  }};
  for (const Case& sample : cases) {
    const ConfigReading reading = read_more(sample.line);
    EXPECT_TRUE(reading.is_usable()) << sample.line;
    const std::string all = join(complaints(reading));
    EXPECT_NE(all.find(sample.complaint), std::string::npos) << sample.line << "\n" << all;
  }
}

// ZooKeeper compares the very word: what had no effect there must not take protection away here.
TEST(config, only_the_exact_word_switches_acls_or_syncs_off) {
  for (const char* line :
       {"skipACL=YES", "skipACL=true", "skipACL=1", "forceSync=NO", "forceSync=FALSE", "leaderServes=true"}) {
    const ConfigReading reading = read_more(line);
    EXPECT_TRUE(reading.is_usable()) << line;
    EXPECT_FALSE(reading.config.skip_acl) << line;
    EXPECT_TRUE(reading.config.force_sync) << line;
    EXPECT_NE(join(complaints(reading)).find(", as ZooKeeper does; write yes or no in lower case"), std::string::npos)
        << line;
  }
  EXPECT_TRUE(complaints(read_more("skipACL=NO\nforceSync=YES")).empty());
  EXPECT_TRUE(read_more("skipACL=yes").config.skip_acl);
  EXPECT_FALSE(read_more("forceSync=no").config.force_sync);
}

TEST(config, a_pin_below_the_base_level_counts_as_that_level) {
  const ConfigReading low = read_more("maxFeatureLevel=12");
  EXPECT_TRUE(low.is_usable());
  EXPECT_EQ(low.config.pinned_level, 13U);
  EXPECT_TRUE(join(complaints(low)).contains("zoo.cfg:3: warning: maxFeatureLevel=12 counts as 13"));
  EXPECT_EQ(read_more("maxFeatureLevel=14").config.pinned_level, 14U);
  EXPECT_EQ(complaints(read_more("maxFeatureLevel=13")), complaints(read_more("")));
  EXPECT_EQ(read_more("").config.pinned_level, 0U);
}

// Operations 1.3, 1.4: ZooKeeper starts with these, so a zoo.cfg that holds them must not stop us.
TEST(config, values_with_which_zookeeper_starts_are_replaced_by_the_nearest_with_a_warning) {
  struct Case {
    const char* name;
    const char* written;
    const char* taken;
  };
  for (const Case& sample : {Case{"preAllocSize", "100", "1024"}, Case{"autopurge.snapRetainCount", "-1", "3"},
                             Case{"globalOutstandingLimit", "0", "1"}, Case{"fsync.warningthresholdms", "0", "1"},
                             Case{"maxClientCnxns", "-2", "-1"}, Case{"preAllocSize", "4194304", "1048576"},
                             Case{"jute.maxbuffer", "100", "1024"}, Case{"jute.maxbuffer", "0x7fffffff", "67108864"}}) {
    const std::string line = std::string(sample.name) + "=" + sample.written;
    const ConfigReading reading = read_more(line);
    EXPECT_TRUE(reading.is_usable()) << line;
    const std::string all = join(complaints(reading));
    EXPECT_NE(all.find(std::string("zoo.cfg:3: warning: ") + sample.name + ": " + sample.written), std::string::npos)
        << all;
    EXPECT_NE(all.find(std::string("the nearest value is used: ") + sample.taken), std::string::npos) << all;
    EXPECT_EQ(find_effective(reading, sample.name)->value, sample.taken);
  }
  EXPECT_EQ(read_more("preAllocSize=100").config.segment_bytes, 1024U * 1024U);
  EXPECT_EQ(read_more("jute.maxbuffer=100").config.frame_bytes_max, 1024U);
  EXPECT_EQ(read_more("maxClientCnxns=-2").config.connections_per_address_max, 0U);
}

TEST(config, what_asks_for_nothing_but_the_default_is_accepted_with_a_note) {
  for (const char* line : {"leaderServes=yes", "electionAlg=3", "tcpKeepAlive=true", "flushDelay=0"}) {
    const ConfigReading reading = read_more(line);
    EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));
    EXPECT_EQ(reading.findings.size(), 1U) << line;
  }
}

TEST(config, a_java_property_in_a_file_sets_nothing_here_either) {
  const ConfigReading reading = read_more("zookeeper.skipACL=yes\nzookeeper.forceSync=no\nzookeeper.tickTime=5000");
  EXPECT_TRUE(reading.is_usable());
  EXPECT_FALSE(reading.config.skip_acl);
  EXPECT_TRUE(reading.config.force_sync);
  EXPECT_EQ(reading.config.tick_ms, 3000);
  ASSERT_EQ(complaints(reading).size(), 3U);
  EXPECT_NE(complaints(reading)[0].find("zookeeper.skipACL is a Java system property"), std::string::npos);
}

TEST(config, a_java_property_on_the_command_line_counts) {
  const ConfigInput input{.file_name = "zoo.cfg",
                          .file_text = "dataDir=/d\nclientPort=2181",
                          .flags = {FlagValue{.key = "zookeeper.skipACL", .value = "yes", .flag = "--set"}},
                          .read_file = {}};
  EXPECT_TRUE(read_config(input).config.skip_acl);
}

TEST(config, an_ipv6_address_may_stand_in_brackets) {
  EXPECT_EQ(read_more("clientPortAddress=[::1]").config.listen_host, "::1");
  EXPECT_TRUE(read_more("clientPortAddress=[::1]\nserver.1=h:1:2;[::1]:2181").is_usable());
  EXPECT_TRUE(read_more("clientPortAddress=[::]\nserver.1=h:1:2;2181").is_usable());
  EXPECT_EQ(read_more("clientPortAddress=[::]").config.listen_host, "");
}

TEST(config, a_byte_order_mark_is_no_part_of_the_first_name) {
  EXPECT_TRUE(read("\xEF\xBB\xBF"
                   "dataDir=/d\nclientPort=2181")
                  .is_usable());
}

// Nobody must believe in a limit that is not kept.
TEST(config, a_setting_that_has_no_meaning_here_is_named) {
  for (const char* line :
       {"nio.numWorkerThreads=8", "commitProcessor.numWorkerThreads=4", "jmx.log4j.disable=x", "ssl.sslProvider=x",
        "flushDelay=3", "digest.enabled=false", "request_throttle_stall_time=7", "maxResponseCacheSize=1"}) {
    const ConfigReading reading = read_more(line);
    EXPECT_TRUE(reading.is_usable()) << line;
    EXPECT_EQ(complaints(reading).size(), 1U) << line;
    EXPECT_NE(join(complaints(reading)).find(" does not apply: "), std::string::npos) << line;
  }
}

// Operations 1.8, 1.9: every key has its own line in the table, so that a slip is not taken for a setting.
TEST(config, what_comes_later_says_so_by_name) {
  for (const char* line : {"oraclePath=x"}) {
    EXPECT_NE(join(complaints(read_more(line))).find("has no effect in this version: "), std::string::npos) << line;
  }
}

TEST(config, a_slip_in_a_family_gets_its_suggestion) {
  struct Case {
    const char* key;
    const char* meant;
  };
  for (const Case& sample :
       {Case{"admin.serverProt", "admin.serverPort"}, Case{"metricsProvider.clasName", "metricsProvider.className"},
        Case{"ssl.keyStore.locaton", "ssl.keyStore.location"},
        Case{"ssl.quorum.trustStore.pasword", "ssl.quorum.trustStore.password"},
        Case{"quorum.auth.enableSsl", "quorum.auth.enableSasl"},
        Case{"kerberos.removeHostFromPrinciple", "kerberos.removeHostFromPrincipal"},
        Case{"learner.asyncSnding", "learner.asyncSending"}, Case{"nio.numWorkerThread", "nio.numWorkerThreads"}}) {
    const std::string all = join(complaints(read_more(std::string(sample.key) + "=1")));
    EXPECT_NE(all.find(std::string("is ignored; did you mean ") + sample.meant + "?"), std::string::npos) << all;
  }
}

// Operations 1.4: by the documented name, and by the property that ZooKeeper really reads.
TEST(config, throttles_are_set_by_both_spellings) {
  const auto expect = [](const Config& config) {
    EXPECT_EQ(config.request_throttle_max, 7U);
    EXPECT_TRUE(config.drops_late_requests);
    EXPECT_EQ(config.connection_throttle.tokens_max, 100);
    EXPECT_EQ(config.connection_throttle.fill_ms, 20);
    EXPECT_EQ(config.connection_throttle.fill_count, 3);
    EXPECT_EQ(config.connection_throttle.freeze_ms, 50);
    EXPECT_DOUBLE_EQ(config.connection_throttle.drop_increase, 0.5);
    EXPECT_DOUBLE_EQ(config.connection_throttle.drop_decrease, 0.25);
    EXPECT_DOUBLE_EQ(config.connection_throttle.decrease_ratio, 0.125);
    EXPECT_EQ(config.connection_throttle.new_session_weight, 5);
    EXPECT_EQ(config.connection_throttle.renewed_session_weight, 4);
  };
  const std::string weights =
      "connection_throttle_weight_enabled=true\nconnection_throttle_global_session_weight=5\n"
      "connection_throttle_renew_session_weight=4\n";
  expect(read_more("requestThrottleLimit=7\nrequestStaleLatencyCheck=true\nconnectionMaxTokens=100\n"
                   "connectionTokenFillTime=20\nconnectionTokenFillCount=3\nconnectionFreezeTime=50\n"
                   "connectionDropIncrease=0.5\nconnectionDropDecrease=0.25\nconnectionDecreaseRatio=0.125\n" +
                   weights)
             .config);
  expect(read_more("request_throttle_max_requests=7\nrequest_stale_latency_check=true\n"
                   "connection_throttle_tokens=100\nconnection_throttle_fill_time=20\n"
                   "connection_throttle_fill_count=3\nconnection_throttle_freeze_time=50\n"
                   "connection_throttle_drop_increase=0.5\nconnection_throttle_drop_decrease=0.25\n"
                   "connection_throttle_decrease_ratio=0.125\n" +
                   weights)
             .config);
  EXPECT_FALSE(read_more("requestStaleLatencyCheck=true\nrequestThrottleDropStale=false").config.drops_late_requests);
  EXPECT_EQ(read_more("connection_throttle_global_session_weight=5").config.connection_throttle.new_session_weight, 1);
}

TEST(config, a_file_must_say_where_data_and_port_are) {
  EXPECT_NE(join(complaints(read("clientPort=2181"))).find("dataDir is missing"), std::string::npos);
  EXPECT_NE(join(complaints(read("dataDir=/d"))).find("clientPort is missing"), std::string::npos);
  EXPECT_TRUE(read("dataDir=/d\nserver.7=h:1:2;2190").is_usable());
}

TEST(config, values_reach_the_server_in_its_units) {
  const Config config =
      read_more(
          "clientPortAddress=0.0.0.0\ndataLogDir=/l\nmaxClientCnxns=-1\nmaxCnxns=7\nnio.sessionlessCnxnTimeout=11\n"
          "jute.maxbuffer=0x100000\nglobalOutstandingLimit=12\nclientTcpKeepAlive=TRUE\n"
          "fsync.warningthresholdms=20\nsnapCount=1\nsnapSizeLimitInKb=0\npreAllocSize=2048\ncommitLogCount=9\n"
          "treeMemoryLimitInMb=3\n"
          "enforceQuota=true\nextendedTypesEnabled=true\nreconfigEnabled=true\nznode.container.checkIntervalMs=5\n"
          "znode.container.maxPerMinute=6\nznode.container.maxNeverUsedIntervalMs=8\n"
          "DigestAuthenticationProvider.superDigest=super:abc=\nminSessionTimeout=1000\nmaxSessionTimeout=3000\n"
          "readLevel=lease\ndatadir.autocreate=false\nDigestAuthenticationProvider.enabled=false\n")
          .config;
  EXPECT_EQ(config.listen_host, "");
  EXPECT_EQ(config.log_directory, "/l");
  EXPECT_EQ(config.connections_per_address_max, 0U);
  EXPECT_EQ(config.connections_max, 7U);
  EXPECT_EQ(config.handshake_timeout_ms, 11);
  EXPECT_EQ(config.frame_bytes_max, 0x100000U);
  EXPECT_EQ(config.outstanding_max, 12U);
  EXPECT_TRUE(config.keep_alive);
  EXPECT_EQ(config.read_level, replica::ReadLevel::lease);
  EXPECT_EQ(config.sync_warning_us, 20000);
  EXPECT_EQ(config.snapshot_entries, 2U);
  EXPECT_EQ(config.snapshot_log_bytes, UINT64_MAX);
  EXPECT_EQ(config.segment_bytes, 2048U * 1024U);
  EXPECT_FALSE(config.segments_grow || config.snapshot_entries_grow);
  EXPECT_EQ(config.tree_bytes_max, 3U << 20);
  EXPECT_EQ(config.tail_entries_max, 9U);
  EXPECT_TRUE(config.enforce_quota && config.extended_types && config.reconfig_enabled);
  EXPECT_EQ(config.container_check_ms, 5);
  EXPECT_EQ(config.containers_per_minute_max, 6U);
  EXPECT_EQ(config.container_never_used_ms, 8);
  EXPECT_EQ(config.super_digest, "super:abc=");
  EXPECT_EQ(config.min_session_timeout_ms, 1000);
  EXPECT_EQ(config.max_session_timeout_ms, 3000);
  EXPECT_FALSE(config.create_directories || config.digest_enabled);
}

TEST(config, flags_win_over_the_file_and_origins_are_told) {
  const ConfigReading reading = read_more("tickTime=2000\nDigestAuthenticationProvider.superDigest=super:secret",
                                          {{"clientPort", "2190", "--client-port"}});
  EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));
  EXPECT_EQ(reading.config.port, 2190);
  EXPECT_EQ(find_effective(reading, "clientPort")->origin, "--client-port");
  EXPECT_EQ(find_effective(reading, "tickTime")->origin, "zoo.cfg:3");
  EXPECT_EQ(find_effective(reading, "snapCount")->origin, "default");
  EXPECT_EQ(find_effective(reading, "DigestAuthenticationProvider.superDigest")->value, "(hidden)");
  EXPECT_FALSE(read_more("", {{"tickTime", "x", "--tick-time"}}).is_usable());
}

TEST(config, a_dynamic_file_holds_the_server_line) {
  const ConfigReading reading = read("dataDir=/d\ndynamicConfigFile=servers.dynamic\n");
  EXPECT_TRUE(reading.is_usable()) << join(complaints(reading));
  EXPECT_EQ(reading.config.port, 2199);
  EXPECT_EQ(reading.config.node, NodeId{3});
  EXPECT_FALSE(read("dataDir=/d\nserver.1=a:1:2;3\ndynamicConfigFile=servers.dynamic\n").is_usable());
}

TEST(config, both_wildcards_mean_every_address_of_both_families) {  // As in Java.
  for (const char* const host : {"0.0.0.0", "::", "[::]"}) {
    EXPECT_EQ(read_more(std::string("clientPortAddress=") + host).config.listen_host, "") << host;
  }
}

TEST(config, the_client_part_of_the_server_line_must_agree_with_client_port) {
  EXPECT_TRUE(read_more("server.1=a:1:2;2181").is_usable());
  EXPECT_FALSE(read_more("server.2=a:1:2;2182").is_usable());
  const char* const line = "server.1=a:1:2;10.0.0.7:2181\n";
  EXPECT_TRUE(read_more(std::string(line) + "clientPortAddress=10.0.0.7").is_usable());
  EXPECT_TRUE(read_more(std::string(line) + "clientPortAddress=0.0.0.0").is_usable());
  EXPECT_TRUE(read_more(std::string(line) + "clientPortAddress=a").is_usable()) << "a name may be that address";
  EXPECT_NE(join(complaints(read_more(std::string(line) + "clientPortAddress=10.0.0.8")))
                .find("the client address 10.0.0.7 here differs from clientPortAddress=10.0.0.8 at zoo.cfg:4"),
            std::string::npos);
  EXPECT_FALSE(read_more("server.1=a:1:2;2181\nclientPortAddress=10.0.0.8").is_usable());
  EXPECT_FALSE(read_more("server.1=a:1:2;2181\nclientPortAddress=a").is_usable());
  EXPECT_FALSE(read("dataDir=/d\nserver.1=a:1:2;10.0.0.7:2182\nclientPortAddress=10.0.0.8\n").is_usable());
  for (const char* const everywhere : {"", "clientPortAddress=0.0.0.0"}) {  // As ZooKeeper ends up with.
    EXPECT_EQ(read_more(std::string(line) + everywhere).config.listen_host, "10.0.0.7") << everywhere;
  }
  const ConfigReading bound = read("dataDir=/d\nserver.1=a:1:2:participant;10.0.0.7:2182\n");
  EXPECT_EQ(bound.config.listen_host, "10.0.0.7");
  EXPECT_EQ(bound.config.port, 2182);
}

TEST(config, server_lines_of_the_modes_that_start) {  // Operations 1.2, 1.5
  const ConfigReading alone = read_more("server.7=a:1:2");
  EXPECT_TRUE(alone.is_usable() && alone.config.cluster.is_alone());
  EXPECT_EQ(alone.config.node, NodeId{7});
  const ConfigReading one = read_more("standaloneEnabled=false\nserver.2=a:1:2");
  EXPECT_TRUE(one.is_usable()) << join(complaints(one));
  EXPECT_EQ(one.config.cluster.servers.size(), 1U);
  EXPECT_TRUE(read_more("multiAddress.enabled=true\nserver.1=a:1:2|b:3:4").is_usable());
}

// It may become one of several: its number is what its session ids and its directory begin with.
TEST(config, a_server_alone_has_the_number_that_myid_says) {
  EXPECT_EQ(read("dataDir=/d\n").config.node, NodeId{2});
  EXPECT_EQ(read("dataDir=/nowhere\n").config.node, NodeId{1});
  EXPECT_EQ(read("dataDir=/d\n", {{"myid", "3", "--myid"}}).config.node, NodeId{3});
  EXPECT_TRUE(read("dataDir=/d\n").config.is_node_free) << "a directory of another number goes on";
  EXPECT_FALSE(read_more("server.7=a:1:2").config.is_node_free);
}

// ZK-17, operations 1.7: as it stands on three machines, each with its own number in myid.
TEST(config, three_servers_start_from_an_unchanged_configuration_directory) {
  const ConfigReading reading = read(
      "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/d\nclientPort=2181\n"
      "server.1=zoo1:2888:3888\nserver.2=zoo2:2888:3888\nserver.3=zoo3:2888:3888\n");
  EXPECT_TRUE(reading.is_usable());
  EXPECT_TRUE(complaints(reading).empty()) << join(complaints(reading));
  EXPECT_EQ(reading.config.node, NodeId{2});
  const ClusterConfig& cluster = reading.config.cluster;
  ASSERT_EQ(cluster.servers.size(), 3U);
  EXPECT_EQ(cluster.find(NodeId{2})->addresses.front(),
            (formats::ServerAddress{.host = "zoo2", .quorum_port = 2888, .election_port = 3888}));
  EXPECT_EQ(cluster.find(NodeId{4}), nullptr);
  EXPECT_EQ(cluster.catch_up_ms, 20000);
  EXPECT_EQ(cluster.leader_silence_ms, 10000);
  EXPECT_FALSE(cluster.listens_everywhere || cluster.is_told_to_found);
  EXPECT_TRUE(cluster.reconfig_moves);
}

TEST(config, each_server_finds_its_own_line) {  // Operations 1.5, 1.7
  const std::string lines = "server.1=a:1:2;2191\nserver.2=b:1:2:observer;10.0.0.7:2192\nserver.3=c:1:2;2193\n";
  const ConfigReading second =
      read("dataDir=/d\nquorumListenOnAllIPs=true\nreconfigMovesServers=false\npeerType=observer\n" + lines);
  EXPECT_TRUE(second.is_usable()) << join(complaints(second));
  EXPECT_EQ(second.config.port, 2192);
  EXPECT_EQ(second.config.listen_host, "10.0.0.7");
  EXPECT_TRUE(second.config.cluster.listens_everywhere);
  EXPECT_FALSE(second.config.cluster.reconfig_moves);
  const ConfigReading announced = read("dataDir=/d\nclientPortListenOnAllIPs=true\npeerType=observer\n" + lines);
  EXPECT_EQ(announced.config.listen_host, "");
  EXPECT_EQ(announced.config.cluster.servers, second.config.cluster.servers);
  const ConfigReading third = read("dataDir=/d\n" + lines, {{"myid", "3", "--myid"}});
  EXPECT_EQ(third.config.port, 2193);
  EXPECT_EQ(third.config.node, NodeId{3});
  const ConfigReading nobody = read("dataDir=/e\n" + lines);
  EXPECT_FALSE(nobody.is_usable());
  EXPECT_NE(
      join(complaints(nobody)).find("/e/myid: error: cannot be read; check that the volume of dataDir is mounted"),
      std::string::npos);
  EXPECT_EQ(complaints(nobody).size(), 1U) << "its line may name the client port";
}

TEST(config, a_cluster_that_is_not_quite_what_was_meant_gets_a_warning) {
  const ConfigReading even = read_more("server.1=a:1:2\nserver.2=b:1:2");
  EXPECT_TRUE(even.is_usable());
  EXPECT_NE(join(complaints(even)).find("2 voters tolerate no more failures than one fewer would"), std::string::npos);
  const ConfigReading role = read_more("peerType=observer\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2");
  EXPECT_TRUE(role.is_usable());
  EXPECT_NE(join(complaints(role)).find("this server's line says participant: the server line takes precedence"),
            std::string::npos);
  EXPECT_TRUE(read_more("group.1=1:2\nweight.1=1").is_usable());
  EXPECT_NE(join(complaints(read_more("group.1=1:2"))).find("every voter has one vote"), std::string::npos);
  const std::string three = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";
  EXPECT_EQ(read_more(three + "group.1=1:2:3\nweight.1=10").config.cluster.groups.at(0).weight, 10U);
  EXPECT_FALSE(read_more(three + "weight.2=0").is_usable()) << "ZooKeeper refuses a voter that is in no group";
  std::string eight;
  for (char id = '1'; id <= '8'; ++id) {
    eight += std::string("server.") + id + "=h" + id + ":1:2\n";
  }
  EXPECT_NE(join(complaints(read_more(eight))).find("more than 7 servers would vote"), std::string::npos);
  EXPECT_TRUE(
      join(complaints(read_more(three + "server.4=" + std::string(1024, 'h') + ":1:2"))).contains("1024 bytes"));
  for (const char* const times : {"heartbeatInterval=4000\nelectionTimeout=16000", "minSessionTimeout=500"}) {
    EXPECT_NE(join(complaints(read_more(three + times))).find("clients are disconnected"), std::string::npos);
  }
}

std::string in_effect(const ConfigReading& reading, std::string_view name) {
  const auto found =
      std::ranges::find(reading.effective, name, [](const Effective& each) { return each.setting->name; });
  return found == reading.effective.end() ? "" : found->value;
}

TEST(config, values_are_shown_as_they_take_effect) {
  const ConfigReading reading = read_more(
      "skipACL=true\nforceSync=false\nextendedTypesEnabled=true # on\njute.maxbuffer=0x100000\nsnapCount=+0700");
  EXPECT_EQ(in_effect(reading, "skipACL"), "no");
  EXPECT_EQ(in_effect(reading, "forceSync"), "yes");
  EXPECT_EQ(in_effect(reading, "extendedTypesEnabled"), "false");
  EXPECT_EQ(in_effect(reading, "jute.maxbuffer"), "1048576");
  EXPECT_EQ(in_effect(reading, "snapCount"), "700");
  EXPECT_EQ(in_effect(reading, "dataLogDir"), "/d");
  EXPECT_EQ(in_effect(reading, "myid"), "2");
}

TEST(config, a_flood_of_warnings_is_capped_and_hides_no_error) {
  std::string lines;
  for (int number = 0; number < 1000; ++number) {
    lines += "unknown" + std::to_string(number) + "=1\n";
  }
  const ConfigReading reading = read_more(lines + "tickTime=soon\nskipACL=yes");
  const std::vector<std::string> said = complaints(reading);
  ASSERT_EQ(said.size(), 103U);
  EXPECT_TRUE(said[100].contains("tickTime"));
  EXPECT_TRUE(said[101].contains("900 more"));
  EXPECT_TRUE(said[102].contains("skipACL"));
  EXPECT_FALSE(reading.is_usable());
}

TEST(config, utf16_is_read_only_with_its_byte_order_mark) {
  using namespace std::string_view_literals;
  const std::vector<Property> wanted{{.key = "k", .value = "\xC3\xA9\xF0\x9F\x98\x80", .line = 1}};
  for (const std::string_view bytes :
       {"\xFF\xFEk\0=\0\xE9\0\x3D\xD8\0\xDE"sv, "\xFE\xFF\0k\0=\0\xE9\xD8\x3D\xDE\0"sv}) {
    EXPECT_EQ(parse_properties(bytes).value(), wanted);
  }
  EXPECT_TRUE(parse_properties("\xFF\xFEk\0\x3D\xD8"sv).error().message.contains("UTF-16")) << "half a surrogate pair";
  EXPECT_TRUE(parse_properties("\xFF\xFEk\0\n\0x=1\n"sv).error().message.contains("UTF-16")) << "ASCII was appended";
  EXPECT_TRUE(parse_properties("k\0=\0v\0"sv).error().message.contains("NUL bytes"));
}

TEST(config, a_secret_that_is_joined_to_another_value_is_never_shown) {  // S-704
  const auto shown_by = [](const ConfigReading& reading) {
    std::string shown = reading.config.data_directory;
    for (const Finding& finding : reading.findings) {
      shown += describe(finding);
    }
    for (const Effective& each : reading.effective) {
      shown += each.value;
    }
    return shown;
  };
  for (const Setting& secret : settings()) {
    if (secret.kind != Kind::secret) {
      continue;
    }
    for (const char* separator : {"=", " = ", ": ", " "}) {
      const std::string value = "1" + std::string(secret.name) + separator + "hunter2";
      for (const char* key : {"dataDir", "tickTime", "4lw.commands.whitelist", "readLevel", "server.1", "leaseReads"}) {
        EXPECT_FALSE(shown_by(read_more(std::string(key) + "=" + value)).contains("hunter2")) << key << value;
        EXPECT_FALSE(shown_by(read_more("", {{key, value, "--set"}})).contains("hunter2")) << key << value;
      }
    }
  }
  EXPECT_FALSE(read_more("dataLogDir=/logssl.keyStore.password=x").is_usable());
  EXPECT_TRUE(read_more("4lw.commands.whitelist=ruok,mntrssl.keyStore.password=x").is_usable());
  for (const char* line : {"ssl.keyStore.password=my password=x", "server.1=password:2888:3888", "dataDir=/password/a",
                           "ssl.keyStore.passwordPath=/run/keyStore.password"}) {
    const Property property = parse_properties(line).value().front();
    EXPECT_EQ(property.key + "=" + property.value, line);
  }
}

TEST(config, ascii_appended_to_utf16_is_refused_without_a_final_newline) {
  using namespace std::string_literals;
  for (const std::string& file : {"\xFF\xFEk\0=\0v\0\r\0\n\0"s, "\xFE\xFF\0k\0=\0v\0\n"s}) {
    ASSERT_TRUE(parse_properties(file));
    const auto appended = parse_properties(file + "tickTime=100");
    ASSERT_FALSE(appended);
    EXPECT_TRUE(appended.error().message.starts_with("line 2: the file is in UTF-16")) << appended.error().message;
  }
}

TEST(config, only_keys_in_utf16_must_be_ascii) {
  using namespace std::string_literals;
  EXPECT_TRUE(parse_properties("\xFF\xFE#\0\x2D\x4E\n\0k\0=\0\x2D\x4E"s)) << "a comment and a value in UTF-16";
  EXPECT_TRUE(parse_properties("caf\xC3\xA9=1\ncaf\xE9=2\n")) << "ZooKeeper accepts such keys";
}

}  // namespace
}  // namespace quorate::server
