// The settings of ZooKeeper that have no effect in Quorate, with the reasons that the log and docs/settings.md give.

#include <array>
#include <cstdint>

#include "server/config/settings.hpp"

namespace quorate::server {

namespace {

// clang-format off
constexpr std::array inert_rows = std::to_array<Setting>({
    {"localSessionsEnabled", "", Kind::boolean, "false", 0, 0, "", Effect::upcoming,
     "Every session is global, so it can move between servers and create ephemeral znodes."},
    {"localSessionsUpgradingEnabled", "", Kind::boolean, "false", 0, 0, "", Effect::upcoming,
     "Every session is global, so it can move between servers and create ephemeral znodes."},
    {"jute.maxbuffer.extrasize", "", Kind::lenient_integer, "", 0, INT32_MAX, "bytes", Effect::ignored,
     "The log and the connections between servers have space for every request that jute.maxbuffer admits."},
    {"tcpKeepAlive", "", Kind::lenient, "false", 0, 0, "", Effect::implied, "Servers detect dead peer connections themselves."},
    {"txnLogSizeLimitInKb", "", Kind::integer, "-1", -INT32_MAX, INT64_MAX / 1024, "KiB", Effect::ignored,
     "Segments have the size of preAllocSize."},
    {"autopurge.purgeInterval", "", Kind::text, "0", 0, 0, "hours", Effect::implied,
     "Old files are always deleted as soon as newer snapshots are durable."},
    {"snapshotSizeFactor", "", Kind::decimal, "0.33", 0, 0, "", Effect::ignored,
     "Followers catch up from the log whenever it has the entries they need."},
    {"flushDelay", "", Kind::integer, "0", 0, INT32_MAX, "ms", Effect::ignored,
     "Batching adapts to the load: the next batch accumulates during the current flush."},
    {"maxWriteQueuePollTime", "", Kind::integer, "", 0, INT32_MAX, "ms", Effect::ignored,
     "Batching adapts to the load: the next batch accumulates during the current flush."},
    {"maxBatchSize", "", Kind::integer, "1000", 0, INT32_MAX, "requests", Effect::ignored,
     "Batching adapts to the load: the next batch accumulates during the current flush."},
    {"snapshot.compression.method", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "Snapshots are always compressed, with zstd."},
    {"serializeLastProcessedZxid.enabled", "", Kind::lenient, "true", 0, 0, "", Effect::ignored,
     "Snapshots always name the exact entry they include."},
    {"closeSessionTxn.enabled", "", Kind::lenient, "true", 0, 0, "", Effect::ignored, "Closing a session is always a single log entry."},
    {"digest.enabled", "", Kind::lenient, "true", 0, 0, "", Effect::ignored,
     "The digest of the tree is always maintained."},
    {"maxResponseCacheSize", "", Kind::integer, "400", -INT32_MAX, INT32_MAX, "", Effect::ignored, "Quorate has no response cache."},
    {"maxGetChildrenResponseCacheSize", "", Kind::integer, "400", -INT32_MAX, INT32_MAX, "", Effect::ignored,
     "Quorate has no response cache."},
    {"IPAuthenticationProvider.usexforwardedfor", "", Kind::lenient, "false", 0, 0, "", Effect::upcoming,
     "The admin port never trusts X-Forwarded-For, which any caller can set. Log in with a password or a certificate."},
    {"admin.httpVersion", "", Kind::integer, "11", 0, INT32_MAX, "", Effect::ignored, "HTTP/1.0 and HTTP/1.1 are both accepted."},
    {"admin.restore.enabled", "", Kind::lenient, "true", 0, 0, "", Effect::upcoming,
     "A running server cannot be restored; use quorate restore."},
    {"metricsProvider.numWorkerThreads", "", Kind::integer, "1", -INT32_MAX, INT32_MAX, "", Effect::ignored,
     "Metrics need no threads or queue of their own."},
    {"metricsProvider.maxQueueSize", "", Kind::integer, "1000000", -INT32_MAX, INT32_MAX, "", Effect::ignored,
     "Metrics need no threads or queue of their own."},
    {"metricsProvider.workerShutdownTimeoutMs", "", Kind::integer, "1000", -INT32_MAX, INT32_MAX, "ms", Effect::ignored,
     "Metrics need no threads or queue of their own."},
    {"metricsProvider.exportJvmInfo", "", Kind::lenient, "true", 0, 0, "", Effect::ignored, "Quorate does not use a JVM."},
    {"requestThrottleStallTime", "request_throttle_stall_time", Kind::integer, "100", 0, INT32_MAX, "ms", Effect::ignored,
     "Waiting requests resume as soon as there is capacity, without polling."},
    {"requestStaleConnectionCheck", "request_stale_connection_check", Kind::lenient, "true", 0, 0, "", Effect::ignored,
     "Waiting requests of closed connections are always dropped."},
    {"connection_throttle_local_session_weight", "", Kind::integer, "1", 0, INT32_MAX, "tokens", Effect::ignored,
     "Every session is global, so it can move between servers and create ephemeral znodes."},
    {"netty.server.earlyDropSecureConnectionHandshakes", "", Kind::lenient, "false", 0, 0, "", Effect::ignored,
     "TLS handshakes have threads of their own."},
    {"request_throttler.shutdownTimeout", "", Kind::integer, "10000", 0, INT32_MAX, "ms", Effect::ignored,
     "Shutdown always waits for the current flush to finish."},
    {"connectToLearnerMasterLimit", "", Kind::integer, "0", 0, INT32_MAX, "ticks", Effect::ignored,
     "Servers keep trying to connect to each other indefinitely."},
    {"leaderServes", "", Kind::yes_no, "yes", 0, 0, "", Effect::ignored,
     "The leader always serves clients, so that a change of leader need not disconnect them. clientLoops moves their reads to other threads."},
    {"electionAlg", "", Kind::integer, "3", 3, 3, "", Effect::ignored,
     "Quorate uses Raft's elections, whose pace electionTimeout sets."},
    {"syncEnabled", "observer.syncEnabled", Kind::boolean, "true", 0, 0, "", Effect::ignored, "Observers always keep log and snapshots."},
    {"observerMasterPort", "", Kind::integer, "0", 0, 65535, "port", Effect::ignored, "Observers follow the leader."},
    {"cnxTimeout", "", Kind::integer, "5000", 0, INT32_MAX, "ms", Effect::ignored, "Elections need no connections of their own."},
    {"quorumCnxnTimeoutMs", "", Kind::integer, "-1", -1, INT32_MAX, "ms", Effect::ignored, "Elections need no connections of their own."},
    {"electionPortBindRetry", "", Kind::integer, "3", 0, INT32_MAX, "", Effect::ignored, "The election port is not used."},
    {"fastleader.minNotificationInterval", "", Kind::integer, "200", 0, INT32_MAX, "ms", Effect::ignored,
     "Quorate uses Raft's elections, whose pace electionTimeout sets."},
    {"fastleader.maxNotificationInterval", "", Kind::integer, "60000", 0, INT32_MAX, "ms", Effect::ignored,
     "Quorate uses Raft's elections, whose pace electionTimeout sets."},
    {"leader.maxTimeToWaitForEpoch", "maxTimeToWaitForEpoch", Kind::integer, "-1", -1, INT32_MAX, "ms", Effect::ignored,
     "Quorate uses Raft's elections, whose pace electionTimeout sets."},
    {"leader.maxConcurrentSnapSyncs", "maxConcurrentSnapSyncs", Kind::integer, "10", 1, INT32_MAX, "", Effect::ignored, "The leader sends at most two snapshots at a time."},
    {"leader.maxConcurrentDiffSyncs", "maxConcurrentDiffSyncs", Kind::integer, "100", 1, INT32_MAX, "", Effect::ignored,
     "Catching up from the log is ordinary replication, which is paced for each follower."},
    {"multiAddress.reachabilityCheckEnabled", "", Kind::boolean, "true", 0, 0, "", Effect::ignored,
     "Only the first address of a server line is used."},
    {"multiAddress.reachabilityCheckTimeoutMs", "", Kind::integer, "1000", 0, INT32_MAX, "ms", Effect::ignored,
     "Only the first address of a server line is used."},
    {"observer.reconnectDelayMs", "", Kind::integer, "0", 0, INT32_MAX, "ms", Effect::ignored, "Observers connect as all servers do."},
    {"observer.election.DelayMs", "", Kind::integer, "200", 0, INT32_MAX, "ms", Effect::ignored, "Observers connect as all servers do."},
    {"observerMaster.sizeLimit", "", Kind::integer, "33554432", 0, INT32_MAX, "bytes", Effect::ignored, "Observers follow the leader."},
    {"leader.nodelay", "", Kind::lenient, "true", 0, 0, "", Effect::ignored, "Connections between servers always use TCP_NODELAY."},
    {"follower.nodelay", "", Kind::lenient, "true", 0, 0, "", Effect::ignored, "Connections between servers always use TCP_NODELAY."},
    {"leaderConnectDelayDuringRetryMs", "", Kind::text, "100", 0, 0, "ms", Effect::ignored,
     "Servers retry a connection after 10 ms, and double the wait up to a second."},
    {"forceSnapshotSync", "", Kind::lenient, "false", 0, 0, "", Effect::ignored,
     "A follower gets a snapshot only if the log lacks the entries that it needs."},
    {"testingonly.initialZxid", "", Kind::text, "", 0, 0, "", Effect::ignored, "The zxid cannot be set, and it does not roll over."},
    {"oraclePath", "", Kind::text, "", 0, 0, "path", Effect::upcoming,
     "Only a quorum decides, because an oracle that favors the wrong server loses writes. A cluster of two needs both servers; add a third."},
    {"ssl.allowReverseDnsLookup", "", Kind::lenient, "false", 0, 0, "", Effect::ignored,
     "Reverse DNS is never used to verify a host, because the owner of an address controls the answer."},
    {"ssl.quorum.allowReverseDnsLookup", "", Kind::lenient, "false", 0, 0, "", Effect::ignored,
     "Reverse DNS is never used to verify a host, because the owner of an address controls the answer."},
    {"ssl.quorum.handshakeDetectionTimeoutMillis", "", Kind::integer, "5000", 0, INT32_MAX, "ms", Effect::ignored,
     "The whole handshake on the peer port is limited to 3 s."},
    {"serverCnxnFactory", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "One network layer serves both plaintext and TLS, and Java classes cannot be loaded."},
    {"fips-mode", "", Kind::lenient, "true", 0, 0, "", Effect::ignored,
     "It selects Java's certificate checks and login methods. Here only the hostnameVerification settings turn host checks off, and DIGEST-MD5 stays available."},
    {"audit.impl.class", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "Java classes cannot be loaded. The audit log goes to audit.file or to standard error."},
    {"jdk.tls.rejectClientInitiatedRenegotiation", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "TLS renegotiation is always refused."},
    {"traceFile", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "ZooKeeper 3.9 does not use it either."},
    {"ssl.quorum.authProvider", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "ZooKeeper 3.9 does not use it either."},
    {"log.dir", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "The server logs to standard error."},
    {"log.file", "", Kind::text, "", 0, 0, "", Effect::ignored,
     "The server logs to standard error."},
});
// clang-format on

constexpr std::array java = std::to_array<std::string_view>({
    "nio.numSelectorThreads",
    "nio.numWorkerThreads",
    "nio.directBufferBytes",
    "nio.shutdownTimeout",
    "netty.advancedFlowControl.enabled",
    "advancedFlowControlEnabled",
    "commitProcessor.*",
    "watchManagerName",
    "watcherClean*",
    "maxInProcessingDeadWatchers",
    "bitHashCacheSize",
    "intBufferStartingSizeBytes",
    "jvm.pause.*",
    "jmx.*",
    "messageTracker.*",
    "ssl.sslProvider",
    "ssl.quorum.sslProvider",
    "leader.ackLoggingFrequency",
    "leader.closeSocketAsync",
    "learner.closeSocketAsync",
    "learner.asyncSending",
    "forward_learner_requests_to_commit_processor_disabled",
    "follower.skipLearnerRequestToNextProcessor",
    "pathStats.*",
    "quorum.cnxn.threads.size",
    "jaasLoginRenew",
    "test.allowDiscontinuousProposals",
    "controllerPort",
    "configuration",
    "sun.security.jgss.native",
});

constexpr std::array java_client = std::to_array<std::string_view>({
    "client.secure",
    "clientCnxnSocket",
    "disableAutoWatchReset",
    "request.timeout",
    "sasl.client",
    "sasl.client.canonicalize.hostname",
    "sasl.client.username",
    "sasl.clientconfig",
    "server.principal",
    "server.realm",
});

}  // namespace

std::span<const Setting> inert_settings() {
  return inert_rows;
}

std::span<const std::string_view> java_settings() {
  return java;
}

std::span<const std::string_view> java_client_settings() {
  return java_client;
}

}  // namespace quorate::server
