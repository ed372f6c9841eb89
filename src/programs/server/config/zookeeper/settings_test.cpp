// Every setting of ZooKeeper has an answer, and a line that changes nothing on ZooKeeper does not prevent a start.

#include "programs/server/config/settings.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "programs/server/config/config.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

// The keys that the source, the start scripts and the administrator's guide of ZooKeeper 3.9.5 name, without the prefix
// "zookeeper.". The numbered ones, such as server.N, have tests of their own.
constexpr std::string_view zookeeper_keys =
    "4lw.commands.whitelist admin.commandURL admin.enableServer admin.forceHttps admin.httpVersion admin.idleTimeout "
    "admin.needClientAuth admin.portUnification admin.rateLimiterIntervalInMS admin.restore.enabled "
    "admin.serverAddress admin.serverPort admin.snapshot.enabled advancedFlowControlEnabled allowSaslFailedClients "
    "audit.enable audit.impl.class autopurge.purgeInterval autopurge.snapRetainCount bitHashCacheSize "
    "client.certReload client.portUnification client.secure clientCnxnSocket clientPort clientPortAddress "
    "clientPortListenBacklog clientTcpKeepAlive closeSessionTxn.enabled cnxTimeout commitLogCount "
    "commitProcessor.maxCommitBatchSize commitProcessor.maxReadBatchSize commitProcessor.numWorkerThreads "
    "commitProcessor.shutdownTimeout configuration connection_throttle_decrease_ratio "
    "connection_throttle_drop_decrease connection_throttle_drop_increase connection_throttle_fill_count "
    "connection_throttle_fill_time connection_throttle_freeze_time connection_throttle_global_session_weight "
    "connection_throttle_local_session_weight connection_throttle_renew_session_weight connection_throttle_tokens "
    "connection_throttle_weight_enabled connectionDecreaseRatio connectionDropDecrease connectionDropIncrease "
    "connectionFreezeTime connectionMaxTokens connectionTokenFillCount connectionTokenFillTime "
    "connectToLearnerMasterLimit controllerPort dataDir datadir.autocreate dataLogDir db.autocreate digest.enabled "
    "DigestAuthenticationProvider.digestAlg DigestAuthenticationProvider.enabled "
    "DigestAuthenticationProvider.superDigest disableAutoWatchReset dynamicConfigFile electionAlg "
    "electionPortBindRetry emulate353TTLNodes enableEagerACLCheck enforce.auth.enabled enforce.auth.schemes "
    "enforceQuota ensembleAuthName extendedTypesEnabled fastleader.maxNotificationInterval "
    "fastleader.minNotificationInterval fips-mode flushDelay follower.nodelay "
    "follower.skipLearnerRequestToNextProcessor forceSnapshotSync forceSync "
    "forward_learner_requests_to_commit_processor_disabled fsync.warningthresholdms globalOutstandingLimit initLimit "
    "intBufferStartingSizeBytes IPAuthenticationProvider.usexforwardedfor java.security.auth.login.config "
    "jdk.tls.rejectClientInitiatedRenegotiation jmx.log4j.disable jmx.log4j.mbean jute.maxbuffer "
    "jute.maxbuffer.extrasize jvm.pause.info-threshold.ms jvm.pause.monitor jvm.pause.sleep.time.ms "
    "jvm.pause.warn-threshold.ms kerberos.canonicalizeHostNames kerberos.minReLoginTimeMs "
    "kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal kinit largeRequestMaxBytes "
    "largeRequestThreshold leader.ackLoggingFrequency leader.closeSocketAsync leader.maxConcurrentDiffSyncs "
    "leader.maxConcurrentSnapSyncs leader.maxTimeToWaitForEpoch leader.nodelay leaderConnectDelayDuringRetryMs "
    "leaderServes learner.asyncSending learner.closeSocketAsync letAnySaslUserDoX localSessionsEnabled "
    "localSessionsUpgradingEnabled log.dir log.file maxBatchSize maxClientCnxns maxCnxns maxConcurrentDiffSyncs "
    "maxConcurrentSnapSyncs maxGetChildrenResponseCacheSize maxInProcessingDeadWatchers maxResponseCacheSize "
    "maxSessionTimeout maxTimeToWaitForEpoch maxWriteQueuePollTime messageTracker.BufferSize messageTracker.Enabled "
    "metricsProvider.className metricsProvider.exportJvmInfo metricsProvider.httpHost metricsProvider.httpPort "
    "metricsProvider.maxQueueSize metricsProvider.numWorkerThreads metricsProvider.workerShutdownTimeoutMs "
    "minSessionTimeout multiAddress.enabled multiAddress.reachabilityCheckEnabled "
    "multiAddress.reachabilityCheckTimeoutMs netty.advancedFlowControl.enabled "
    "netty.server.earlyDropSecureConnectionHandshakes netty.server.outstandingHandshake.limit nio.directBufferBytes "
    "nio.numSelectorThreads nio.numWorkerThreads nio.sessionlessCnxnTimeout nio.shutdownTimeout "
    "observer.election.DelayMs observer.reconnectDelayMs observer.syncEnabled observerMaster.sizeLimit "
    "observerMasterPort oraclePath outstandingHandshake.limit pathStats.delay pathStats.enabled "
    "pathStats.initialDelay pathStats.maxDepth pathStats.sampleRate pathStats.slotCapacity pathStats.slotDuration "
    "pathStats.topPathMax peerType portUnification preAllocSize quorum.auth.enableSasl "
    "quorum.auth.kerberos.servicePrincipal quorum.auth.learner.saslLoginContext quorum.auth.learnerRequireSasl "
    "quorum.auth.server.saslLoginContext quorum.auth.serverRequireSasl quorum.cnxn.threads.size quorumCnxnTimeoutMs "
    "quorumListenOnAllIPs readonlymode.enabled reconfigEnabled request.timeout request_stale_connection_check "
    "request_stale_latency_check request_throttle_drop_stale request_throttle_max_requests "
    "request_throttle_stall_time request_throttler.shutdownTimeout requestStaleConnectionCheck "
    "requestStaleLatencyCheck requestThrottleDropStale requestThrottleLimit requestThrottleStallTime "
    "requireKerberosConfig sasl.client sasl.client.canonicalize.hostname sasl.client.username sasl.clientconfig "
    "sasl.serverconfig SASLAuthenticationProvider.superPassword secureClientPort secureClientPortAddress "
    "security.auth_to_local serializeLastProcessedZxid.enabled server.principal server.realm serverCnxnFactory "
    "sessionRequireClientSASLAuth skipACL snapCount snapshot.compression.method snapshot.trust.empty "
    "snapshotSizeFactor snapSizeLimitInKb ssl.allowReverseDnsLookup ssl.authProvider ssl.ciphersuites ssl.clientAuth "
    "ssl.clientHostnameVerification ssl.context.supplier.class ssl.crl ssl.enabledProtocols "
    "ssl.handshakeDetectionTimeoutMillis ssl.hostnameVerification ssl.keyStore.location ssl.keyStore.password "
    "ssl.keyStore.passwordPath ssl.keyStore.type ssl.ocsp ssl.protocol ssl.quorum.allowReverseDnsLookup "
    "ssl.quorum.authProvider ssl.quorum.ciphersuites ssl.quorum.clientAuth ssl.quorum.clientHostnameVerification "
    "ssl.quorum.context.supplier.class ssl.quorum.crl ssl.quorum.enabledProtocols "
    "ssl.quorum.handshakeDetectionTimeoutMillis ssl.quorum.hostnameVerification ssl.quorum.keyStore.location "
    "ssl.quorum.keyStore.password ssl.quorum.keyStore.passwordPath ssl.quorum.keyStore.type ssl.quorum.ocsp "
    "ssl.quorum.protocol ssl.quorum.sslProvider ssl.quorum.trustStore.location ssl.quorum.trustStore.password "
    "ssl.quorum.trustStore.passwordPath ssl.quorum.trustStore.type ssl.sslProvider ssl.trustStore.location "
    "ssl.trustStore.password ssl.trustStore.passwordPath ssl.trustStore.type sslQuorum sslQuorumReloadCertFiles "
    "standaloneEnabled sun.security.jgss.native superUser syncEnabled syncLimit tcpKeepAlive "
    "test.allowDiscontinuousProposals testingonly.initialZxid throttled_op_wait_time throttledOpWaitTime tickTime "
    "txnLogSizeLimitInKb watcherCleanIntervalInSeconds watcherCleanThreadsNum watcherCleanThreshold watchManagerName "
    "X509AuthenticationProvider.superUser znode.container.checkIntervalMs znode.container.maxNeverUsedIntervalMs "
    "znode.container.maxPerMinute ";

// ZooKeeper itself does not start if one of these has an invalid value.
constexpr std::string_view strict_zookeeper_keys =
    "autopurge.snapRetainCount clientPort clientPortListenBacklog dataDir dataLogDir dynamicConfigFile initLimit "
    "maxClientCnxns maxSessionTimeout minSessionTimeout multiAddress.enabled peerType quorumListenOnAllIPs "
    "sslQuorumReloadCertFiles standaloneEnabled syncLimit tickTime";

ConfigReading read_zoo_cfg(const std::string& lines, std::vector<FlagValue> flags = {}) {
  return read_config({.file_name = "zoo.cfg",
                      .file_text = "dataDir=/d\nclientPort=2181\n" + lines,
                      .flags = std::move(flags),
                      .read_file = [](const std::string&) -> Result<std::string> { return "2"; }});
}

bool has_finding_with(const ConfigReading& reading, std::string_view phrase) {
  return std::ranges::any_of(reading.findings,
                             [phrase](const Finding& finding) { return finding.text.contains(phrase); });
}

// Returns the last cell of the first table row that names the key, or a pattern that matches it.
std::string_view answer_in_manual(std::string_view manual, std::string_view key) {
  const auto is_key = [key](std::string_view name) {
    return name == key || (name.ends_with('*') && key.starts_with(name.substr(0, name.size() - 1)));
  };
  for (const std::string_view row : split(manual, '\n')) {
    if (row.starts_with("| `") && std::ranges::any_of(split(row.substr(0, row.find(" | ")), '`'), is_key)) {
      return row.substr(row.rfind(" | "));
    }
  }
  return {};
}

TEST(ZooKeeperSettings, each_takes_effect_or_says_why_not) {
  const std::string manual = settings_as_markdown();
  for (const std::string_view key : split_nonempty(zookeeper_keys, ' ')) {
    EXPECT_TRUE(answer_in_manual(manual, key).ends_with(". |")) << key;
    const Setting* const setting = find_setting(key);
    const bool is_boolean = setting != nullptr && (setting->kind == Kind::boolean || setting->kind == Kind::lenient);
    const std::string_view other_boolean = is_boolean && setting->standard == "true" ? "false" : "true";
    const ConfigReading reading = read_zoo_cfg(fmt::format("{}={}", key, is_boolean ? other_boolean : "2000"));
    EXPECT_FALSE(has_finding_with(reading, "unknown setting")) << key;
    if (setting != nullptr && setting->effect == Effect::active) {
      const auto found = std::ranges::find(reading.effective, setting, &Effective::setting);
      EXPECT_TRUE(found != reading.effective.end() && found->origin == "zoo.cfg:3") << key;
    } else if (setting == nullptr || setting->effect != Effect::upcoming || other_boolean == "true") {
      // Only turning off a feature that Quorate lacks needs no message.
      EXPECT_TRUE(has_finding_with(reading, setting != nullptr ? setting->name : key)) << key;
    }
  }
}

TEST(ZooKeeperSettings, an_invalid_value_starts_unless_zookeeper_refuses_it_or_it_protects) {
  const auto strict = split(strict_zookeeper_keys, ' ');
  for (const std::string_view key : split_nonempty(zookeeper_keys, ' ')) {
    if (const Setting* setting = find_setting(key); setting != nullptr && setting->protection != Protection::none) {
      continue;
    }
    bool always_starts = true;
    for (const char* value : {"", "64M", "100 # why", "-7", "0", "1,5", "NaN", "${UNSET}", "99999999999999999999"}) {
      always_starts = always_starts && read_zoo_cfg(fmt::format("{}={}", key, value)).is_usable();
    }
    EXPECT_EQ(always_starts, std::ranges::count(strict, key) == 0) << key;
  }
}

TEST(ZooKeeperSettings, an_ignored_number_leaves_the_default_and_is_reported) {
  const Config standard = read_zoo_cfg("").config;
  const ConfigReading reading = read_zoo_cfg(
      "preAllocSize=32M\nmaxCnxns=-1\nlargeRequestThreshold=0\nlargeRequestMaxBytes=0\nconnectionDropIncrease="
      "NaN\nmyid=/d/myid",
      {{"jute.maxbuffer", "4m", "--set jute.maxbuffer"}});
  EXPECT_TRUE(reading.is_usable());
  EXPECT_EQ(reading.findings.size(), 7U);
  EXPECT_EQ(reading.config.segment_bytes, standard.segment_bytes);
  EXPECT_EQ(reading.config.connections_max, 0U);
  EXPECT_EQ(reading.config.large_request_threshold, -1);
  EXPECT_EQ(reading.config.large_request_bytes_max, standard.large_request_bytes_max);
  EXPECT_DOUBLE_EQ(reading.config.connection_throttle.drop_increase, 0.02);
  EXPECT_EQ(reading.config.node, NodeId{2});
  EXPECT_EQ(reading.config.frame_bytes_max, standard.frame_bytes_max);
  EXPECT_FALSE(read_zoo_cfg("", {{"jute.maxbuffer", "4m", "--jute-maxbuffer"}}).is_usable());
  EXPECT_EQ(read_zoo_cfg("snapCount=0x100").config.snapshot_entries, 256U);
  EXPECT_EQ(read_zoo_cfg("minSessionTimeout=0").config.min_session_timeout_ms, 1);
}

TEST(ZooKeeperSettings, lines_that_change_nothing_on_zookeeper_start) {
  for (const char* lines :
       {"tickTime=@TICK@\ntickTime=2000", "server.2=\nserver.2=a:1:2", "server.1=a:1:2:\nserver.2=b:1:2:;2181",
        "server.1=a:1:2;2182", "initLimit=0\nsyncLimit=0", "clientPortListenBacklog=-5",
        "authProvider.1=", "authProvider.1=org.apache.zookeeper.server.auth.DigestLoginModule",
        "authProvider.1=org.apache.zookeeper.server.auth.IPAuthenticationProvider # see ch. 2",
        "requireClientAuthScheme=none", "admin.enableServer=false\nadmin.serverPort=-1",
        "EOF\n[main]\n---\n~\n# caf\xE9"}) {
    const ConfigReading reading = read_zoo_cfg(lines);
    EXPECT_TRUE(reading.is_usable()) << lines;
    EXPECT_EQ(reading.config.port, 2181) << lines;
  }
  EXPECT_EQ(read_zoo_cfg("requireClientAuthScheme=DIGEST # all").config.enforced_schemes,
            std::vector<std::string>{"digest"});
}

TEST(ZooKeeperSettings, a_line_whose_protection_would_be_missing_is_refused) {
  const std::string tls = "secureClientPort=2281\nssl.keyStore.location=k\nssl.trustStore.location=t\n";
  ASSERT_TRUE(read_zoo_cfg(tls).is_usable());
  for (const char* lines :
       {"ssl.ocsp=true", "ssl.context.supplier.class=a.B", "ssl.enabledProtocols=TLSv1.1", "ssl.keyStore.type=BCFKS",
        "sslQuorum=yes\nsslQuorum=false", "admin.serverPort=-1", "server.2=a;;2281\nserver.2=a:1:2"}) {
    EXPECT_FALSE(read_zoo_cfg(tls + lines).is_usable()) << lines;
  }
}

}  // namespace
}  // namespace quorate::server
