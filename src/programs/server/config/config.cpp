#include "programs/server/config/config.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <map>
#include <set>
#include <utility>

#include "programs/server/config/auth_config.hpp"
#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/config_servers.hpp"
#include "programs/server/config/config_values.hpp"
#include "programs/server/config/migration_config.hpp"
#include "programs/server/config/peer_security_config.hpp"
#include "programs/server/config/properties.hpp"
#include "programs/server/config/protection_check.hpp"
#include "programs/server/config/shared_settings.hpp"
#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/four_letter_words.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::server {

namespace {

using Severity = Finding::Severity;

constexpr std::string_view property_prefix = "zookeeper.";
// The most findings of each severity. A file that is not a configuration at all would produce one for every line.
constexpr std::size_t findings_max = 100;

// Where a value comes from, which decides whether an invalid one prevents startup.
enum class GivenBy : std::uint8_t {
  line,
  overridden_line,  // A later line has the same key, so ZooKeeper never reads this one.
  assignment,       // The flag --set, which also carries the Java properties of a container.
  own_flag,
};

bool is_on_command_line(GivenBy source) {
  return source == GivenBy::assignment || source == GivenBy::own_flag;
}

// An invalid value is ignored where ZooKeeper ignores it, and where no value would have an effect.
bool ignores_invalid_value(const Setting& setting, GivenBy source) {
  const bool is_lenient =
      setting.kind == Kind::lenient_integer || setting.kind == Kind::decimal || setting.effect != Effect::active;
  return source == GivenBy::overridden_line || (is_lenient && source != GivenBy::own_flag);
}

void read_pinned_level(const GivenValues& values, ConfigReading& reading) {
  std::uint32_t& pin = reading.config.pinned_level;
  pin = static_cast<std::uint32_t>(values.number("maxFeatureLevel"));
  if (pin != 0 && pin < formats::base_feature_level) {
    reading.add(Finding::Severity::warning, values.origin_of("maxFeatureLevel"),
                fmt::format("maxFeatureLevel={} counts as {}, the lowest level at which this release runs", pin,
                            formats::base_feature_level));
    pin = formats::base_feature_level;
  }
}

class Reader {
 public:
  explicit Reader(const ConfigInput& input) : input_(input) {}

  ConfigReading read() {
    read_file();
    for (const FlagValue& flag : input_.flags) {
      std::string value = flag.value;
      if (!hide_secret(flag.key, value).empty()) {
        report_joined_secret(flag.key.substr(flag.key.starts_with(property_prefix) ? property_prefix.size() : 0),
                             flag.flag);
      }
      take(flag.key, value, flag.flag, flag.flag.starts_with("--set") ? GivenBy::assignment : GivenBy::own_flag);
    }
    read_dynamic_file();
    cap_findings(0);
    const std::size_t of_lines = reading_.findings.size();
    read_servers(servers_, groups_, values_, input_, reading_);
    cap_findings(of_lines);
    read_jaas(values_, input_, reading_);
    fill_config();
    protections_.finish(values_, findings_max, reading_);
    list_effective();
    read_migration_config(values_, input_, reading_);
    read_pinned_level(values_, reading_);
    reading_.config.admin.shared_settings = shared_settings(reading_.effective);
    return std::move(reading_);
  }

 private:
  // Keeps at most findings_max findings of each severity from position `first` on, and reports how many were dropped.
  void cap_findings(std::size_t first) {
    std::vector<Finding> all = std::exchange(reading_.findings, {});
    std::map<Severity, std::size_t> counts;
    for (std::size_t at = 0; at < all.size(); ++at) {
      if (at < first || ++counts[all[at].severity] <= findings_max) {
        reading_.findings.push_back(std::move(all[at]));
      }
    }
    for (const auto& [severity, count] : counts) {
      if (count > findings_max) {
        reading_.add(severity, input_.file_name.empty() ? "arguments" : input_.file_name,
                     std::to_string(count - findings_max) + " more like these are not shown");
      }
    }
  }

  void read_file() {
    if (!input_.file_text) {
      return;
    }
    Result<std::vector<Property>> properties = parse_properties(*input_.file_text);
    if (!properties) {
      reading_.error(input_.file_name, properties.error().message);
      malformed_ = {"dataDir", "clientPort"};  // The file may well have them.
      return;
    }
    const std::set<int> overridden = overridden_lines(*properties);
    for (const Property& property : *properties) {
      const std::string origin = input_.file_name + ":" + std::to_string(property.line);
      take(property.key, property.value, origin,
           overridden.contains(property.line) ? GivenBy::overridden_line : GivenBy::line);
      const bool is_cut = !property.uncut_value.empty();
      if (is_cut && !overridden.contains(property.line)) {
        report_joined_secret(property.key, origin);
      }
      protections_.note_value(property.key, {.text = is_cut ? property.uncut_value : property.value, .origin = origin});
      if (property.key == "security.auth_to_local") {
        auth_lines_.needless_escapes = {.text = property.needless_escapes, .origin = origin};
      }
    }
  }

  // Reports a value that hide_secret() has truncated. That is an error for a path or a list of subtrees, because the
  // truncated value would name another file, such as an empty data directory, or protect fewer subtrees.
  void report_joined_secret(const std::string& key, const std::string& origin) {
    if (const Setting* setting = find_setting(key); setting != nullptr && setting->effect == Effect::active) {
      const bool needs_whole_value = setting->unit == "path" || setting->protection == Protection::subtrees;
      reading_.add(needs_whole_value ? Severity::error : Severity::warning, origin,
                   key +
                       ": the value contains a setting with a password, which has no effect there; put that on a "
                       "line of its own");
    }
  }

  void take(const std::string& key, const std::string& value, const std::string& origin, GivenBy source) {
    const std::string_view bare =
        std::string_view(key).substr(key.starts_with(property_prefix) ? property_prefix.size() : 0);
    if (is_on_command_line(source) && key.starts_with(property_prefix)) {
      // Flags may have the prefix, like Java's -D options.
      take(key.substr(property_prefix.size()), value, origin, source);
    } else if (key.starts_with(property_prefix) && find_setting(key.substr(property_prefix.size())) != nullptr) {
      // ZooKeeper ignores such a line. Obeying it after a migration would surprise the operator, for example by turning
      // off ACLs.
      reading_.warn(origin, key + " is a Java system property and has no effect in a file, as in ZooKeeper; write " +
                                key.substr(property_prefix.size()) + " to set it");
      protections_.note_ignored(key, {.text = value, .origin = origin});
    } else if (const Setting* setting = find_setting(key); setting != nullptr) {
      take_setting(*setting, value, origin, source);
    } else if (std::ranges::count(java_client_settings(), bare) > 0) {
      reading_.warn(origin, key + " has no effect on a server: it configures ZooKeeper's Java client");
    } else if (is_numbered(key, "server")) {
      take_server(key, value, origin, source == GivenBy::overridden_line);
    } else if (is_numbered(key, "authProvider")) {
      auth_lines_.providers.push_back({.text = value, .origin = origin});
    } else if (is_numbered(key, "group") || is_numbered(key, "weight")) {
      take_share(key, value, origin);
    } else if (is_numbered(key, "superUser")) {
      auth_lines_.super_users.push_back({.text = value, .origin = origin});
    } else if (is_java_setting(bare)) {
      reading_.warn(origin, key + " does not apply: it configures ZooKeeper's threads, JVM or libraries");
    } else {
      // Searching for a similar name is slow, so skip it for findings that will not be shown.
      const std::string nearest = ++unknown_keys_ <= findings_max ? nearest_setting(key) : std::string();
      reading_.warn(origin, "unknown setting \"" + key + "\" is ignored" +
                                (nearest.empty() ? std::string() : "; did you mean " + nearest + "?"));
      protections_.note_ignored(key, {.text = value, .origin = origin});
    }
  }

  void take_share(const std::string& key, const std::string& value, const std::string& origin) {
    groups_.origin = groups_.lines.empty() ? origin : groups_.origin;
    groups_.lines.add(key, value);
  }

  void take_setting(const Setting& setting, const std::string& value, const std::string& origin, GivenBy source) {
    const bool is_flag = is_on_command_line(source);
    if (const GivenValue* earlier = values_.find(setting);
        earlier != nullptr &&
        (!is_flag ||
         ((setting.is_protection_switch() || setting.protection == Protection::subtrees) && earlier->text != value))) {
      reading_.warn(origin,
                    std::string(setting.name) + " was already set at " + earlier->origin + "; the last one wins");
    }
    const ValueReading parsed = read_value(setting, value);
    const std::string_view slip = setting.kind == Kind::secret ? std::string_view() : find_slip(value);
    // A complaint quotes the value, which shows every slip except an invisible one.
    const std::string complaint = std::string(setting.name) + ": " + parsed.complaint +
                                  (slip.contains("invisible") ? "; it has " + std::string(slip) : "");
    if (!parsed.text && !ignores_invalid_value(setting, source)) {
      reading_.error(origin, complaint);
      malformed_.insert(setting.name);
      return;
    }
    protections_.note_setting(setting, {.text = value, .origin = origin}, is_flag);
    if (!parsed.text) {
      reading_.warn(origin, complaint + "; what is written here is ignored");
      return;
    }
    if (!parsed.complaint.empty()) {
      reading_.warn(origin, complaint);
    } else if (!slip.empty() && setting.effect == Effect::active && setting.name != "admin.clusterName") {
      reading_.warn(origin, std::string(setting.name) + " has " + std::string(slip) +
                                ", which counts as part of the value, as in ZooKeeper");
    }
    values_.set(setting, GivenValue{.text = *parsed.text, .origin = origin});
    judge_effect(setting, value, origin);
  }

  // Reports settings that have no effect, so that the operator does not rely on them. A default value causes no
  // warning.
  void judge_effect(const Setting& setting, const std::string& value, const std::string& origin) {
    const bool asks_for_it =
        !value.empty() && value != setting.standard && (lower(value) != "false" || setting.effect == Effect::ignored);
    const std::string name(setting.name);
    if (setting.effect == Effect::upcoming && asks_for_it) {
      reading_.warn(origin, name + " has no effect in this version: " + std::string(setting.meaning));
    } else if (setting.effect == Effect::ignored && asks_for_it) {
      reading_.warn(origin, name + " does not apply: " + std::string(setting.meaning));
    } else if (setting.effect == Effect::implied) {
      reading_.add(Severity::note, origin, name + " is not needed: " + std::string(setting.meaning));
    } else if (setting.effect == Effect::ignored) {
      reading_.add(Severity::note, origin, name + " is accepted without effect");
    }
  }

  void take_server(const std::string& key, const std::string& value, const std::string& origin, bool is_overridden) {
    Result<formats::ServerLine> line = read_server_line(key, value);
    if (!line) {
      const bool is_harmless = is_overridden && secure_part_of(value).empty();
      reading_.add(is_harmless ? Severity::warning : Severity::error, origin, key + ": " + line.error().message);
      return;
    }
    if (const auto earlier = servers_.find(line->id);
        earlier != servers_.end() && !earlier->second.secure_part.empty() && secure_part_of(value).empty()) {
      reading_.error(origin, key + " has a secure client port at " + earlier->second.origin +
                                 ", but none here; remove one of the two");
    }
    servers_.insert_or_assign(line->id,
                              GivenServer{.line = *line, .origin = origin, .secure_part = secure_part_of(value)});
  }

  void read_dynamic_file() {
    const GivenValue* named = values_.find("dynamicConfigFile");
    if (named == nullptr) {
      return;
    }
    if (!servers_.empty()) {
      reading_.error(named->origin, "server lines must be either in this file or in dynamicConfigFile, not in both");
      return;
    }
    Result<std::string> text = input_.read(named->text);
    if (!text) {
      reading_.error(named->origin, "dynamicConfigFile " + named->text + ": " + text.error().message);
      return;
    }
    Result<std::vector<Property>> properties = parse_properties(*text);
    if (!properties) {
      reading_.error(named->text, properties.error().message);
      return;
    }
    const std::set<int> overridden = overridden_lines(*properties);
    for (const Property& property : *properties) {
      const std::string origin = named->text + ":" + std::to_string(property.line);
      if (is_numbered(property.key, "server")) {
        take_server(property.key, property.value, origin, overridden.contains(property.line));
      } else if (is_numbered(property.key, "group") || is_numbered(property.key, "weight")) {
        take_share(property.key, property.value, origin);
      } else if (property.key != "version") {
        reading_.error(origin, "\"" + property.key + "\" is not allowed here: only server, group and weight lines are");
      }
    }
  }

  void fill_config() {
    read_client_tls(values_, input_.file_text.has_value(), reading_);
    fill_places();
    fill_times_and_limits();
    judge_patience();
    fill_storage_and_tree();
    reading_.config.admin = read_admin_config(values_, reading_.findings);
    reading_.config.history = read_history_config(values_, reading_.findings);
    fill_access();
  }

  void fill_places() {
    Config& config = reading_.config;
    const bool from_file = input_.file_text.has_value();
    if (from_file && values_.find("dataDir") == nullptr && !malformed_.contains("dataDir")) {
      reading_.error(input_.file_name, "dataDir is missing; add a line like dataDir=/var/lib/quorate");
    }
    // If this server's own line is unknown, that is already reported. The line may name the port, so do not report it
    // as missing.
    const bool is_own_line_unknown = servers_.size() > 1 && config.cluster.servers.empty();
    if (from_file && values_.find("clientPort") == nullptr && !malformed_.contains("clientPort") &&
        !is_own_line_unknown && config.has_plain_port) {
      const GivenValue* host = values_.find("clientPortAddress");
      reading_.error(host != nullptr ? host->origin : input_.file_name,
                     "clientPort is missing; add the line clientPort=2181");
    }
    config.data_directory = values_.text("dataDir");
    config.log_directory = values_.find("dataLogDir") != nullptr ? values_.text("dataLogDir") : config.data_directory;
    for (const char* name : {"dataDir", "dataLogDir"}) {
      if (const GivenValue* value = values_.find(name); value != nullptr && value->text.empty()) {
        reading_.error(value->origin, std::string(name) + " is empty; set it to a directory");
      }
    }
    if (values_.find("clientPortAddress") != nullptr) {
      config.listen_host = formats::without_brackets(values_.text("clientPortAddress"));
      if (formats::is_wildcard(config.listen_host)) {
        config.listen_host.clear();  // Listen on both IPv4 and IPv6, as Java does for a wildcard address.
      }
    } else {
      config.listen_host = from_file ? "" : "127.0.0.1";
    }
    config.port = static_cast<std::uint16_t>(values_.number("clientPort"));
    config.listen_backlog = static_cast<int>(values_.number("clientPortListenBacklog"));
    config.create_directories = values_.is_true("datadir.autocreate");
    config.cluster.trusts_empty = values_.is_true("db.autocreate");
  }

  // Warns if heartbeats are too rare for a server to notice in time that it is cut off and must disconnect its clients
  //
  void judge_patience() {
    const Config& config = reading_.config;
    const std::int64_t patience =
        std::min<std::int64_t>(config.min_session_timeout_ms / 2, config.cluster.leader_silence_ms);
    if (!config.cluster.servers.empty() && patience < 3 * config.cluster.heartbeat_ms) {
      reading_.warn(values_.origin_of("heartbeatInterval"),
                    "heartbeatInterval is " + std::to_string(config.cluster.heartbeat_ms) +
                        " ms, too long to notice reliably within " + std::to_string(patience) +
                        " ms that the leader is silent, so clients are disconnected after " +
                        std::to_string(std::max(patience, config.cluster.silence_ms_min())) +
                        " ms; raise minSessionTimeout, tickTime or syncLimit, or lower heartbeatInterval");
    }
  }

  void fill_times_and_limits() {
    Config& config = reading_.config;
    config.tick_ms = static_cast<std::int32_t>(values_.number("tickTime"));
    const std::int64_t minimum = values_.number("minSessionTimeout");
    const std::int64_t maximum = values_.number("maxSessionTimeout");
    // In the protocol, a timeout of 0 tells the client that its session was refused (protocol 1.5).
    if (maximum == 0) {
      reading_.error(values_.origin_of("maxSessionTimeout"),
                     "maxSessionTimeout: 0 is not a valid session timeout; write at least 1, or -1 for the default");
    }
    const std::int64_t shortest = minimum == -1 ? std::int64_t{2} * config.tick_ms : minimum;
    const std::int64_t longest = maximum == -1 ? std::int64_t{20} * config.tick_ms : maximum;
    if (shortest > longest) {
      reading_.error(minimum != -1 ? values_.origin_of("minSessionTimeout") : values_.origin_of("maxSessionTimeout"),
                     "minSessionTimeout is " + std::to_string(shortest) + " ms, which exceeds maxSessionTimeout of " +
                         std::to_string(longest) + " ms");
    }
    config.min_session_timeout_ms = static_cast<std::int32_t>(shortest);
    config.max_session_timeout_ms = static_cast<std::int32_t>(longest);
    config.handshake_timeout_ms = static_cast<std::int32_t>(values_.number("nio.sessionlessCnxnTimeout"));
    config.connections_per_address_max =
        static_cast<std::size_t>(std::max<std::int64_t>(values_.number("maxClientCnxns"), 0));
    config.connections_max = static_cast<std::size_t>(values_.number("maxCnxns"));
    config.frame_bytes_max = static_cast<std::size_t>(values_.number("jute.maxbuffer"));
    config.outstanding_max = static_cast<std::size_t>(values_.number("globalOutstandingLimit"));
    config.keep_alive = values_.is_true("clientTcpKeepAlive");
    if (const auto level = replica::parse_read_level(values_.text("readLevel"))) {
      config.read_level = *level;
    } else {
      reading_.error(
          values_.origin_of("readLevel"),
          "readLevel: \"" + values_.text("readLevel") + "\" is not a read level; write session, linearizable or lease");
    }
    config.throttled_op_wait_ms = values_.number("throttledOpWaitTime");
    config.large_request_threshold = values_.number("largeRequestThreshold");
    config.large_request_bytes_max = static_cast<std::size_t>(values_.number("largeRequestMaxBytes"));
    config.request_throttle_max = static_cast<std::size_t>(values_.number("requestThrottleLimit"));
    config.drops_late_requests =
        values_.is_true("requestThrottleDropStale") && values_.is_true("requestStaleLatencyCheck");
    config.connection_throttle = {.tokens_max = values_.number("connectionMaxTokens"),
                                  .fill_ms = values_.number("connectionTokenFillTime"),
                                  .fill_count = values_.number("connectionTokenFillCount"),
                                  .freeze_ms = values_.number("connectionFreezeTime"),
                                  .drop_increase = values_.fraction("connectionDropIncrease"),
                                  .drop_decrease = values_.fraction("connectionDropDecrease"),
                                  .decrease_ratio = values_.fraction("connectionDecreaseRatio")};
    if (values_.is_true("connection_throttle_weight_enabled")) {
      config.connection_throttle.new_session_weight = values_.number("connection_throttle_global_session_weight");
      config.connection_throttle.renewed_session_weight = values_.number("connection_throttle_renew_session_weight");
    }
  }

  void fill_storage_and_tree() {
    Config& config = reading_.config;
    config.force_sync = values_.text("forceSync") != "no";
    if (!config.force_sync) {
      reading_.warn(values_.origin_of("forceSync"),
                    "forceSync=no: writes are acknowledged before they are on disk; a crash of the machine loses them");
    }
    config.sync_warning_us = values_.number("fsync.warningthresholdms") * 1000;
    config.snapshot_entries = static_cast<std::uint64_t>(std::max<std::int64_t>(values_.number("snapCount"), 2));
    config.snapshots_kept = static_cast<std::size_t>(values_.number("autopurge.snapRetainCount"));
    const std::int64_t volume = values_.number("snapSizeLimitInKb");
    config.snapshot_log_bytes = volume <= 0 ? UINT64_MAX : static_cast<std::uint64_t>(volume) * 1024;
    if (const std::int64_t budget = values_.number("treeMemoryLimitInMb"); budget >= 0) {
      config.tree_bytes_max = static_cast<std::size_t>(budget) << 20;
    }
    config.segment_bytes = static_cast<std::uint64_t>(values_.number("preAllocSize")) * 1024;
    config.segments_grow = values_.find("preAllocSize") == nullptr;
    config.snapshot_entries_grow = values_.find("snapCount") == nullptr;
    if (const std::int64_t loops = values_.number("clientLoops"); loops >= 0) {
      config.client_loops = static_cast<std::size_t>(loops);
    }
    config.tail_entries_max = static_cast<std::size_t>(values_.number("commitLogCount"));
    config.checks_acls_early = values_.is_true("enableEagerACLCheck");
    config.skip_acl = values_.text("skipACL") == "yes";
    if (config.skip_acl) {
      reading_.warn(values_.origin_of("skipACL"), "skipACL=yes: ACLs are not checked");
    }
    config.enforce_quota = values_.is_true("enforceQuota");
    config.wide_sequence_counters = values_.is_true("wideSequenceCounters");
    config.imports_zookeeper_data = values_.is_true("importZooKeeperData");
    config.trusts_empty_snapshot = values_.is_true("snapshot.trust.empty");
    config.has_353_ttls = values_.is_true("emulate353TTLNodes");
    config.extended_types = values_.is_true("extendedTypesEnabled");
    config.reconfig_enabled = values_.is_true("reconfigEnabled");
    config.has_leases = values_.is_true("leaseReads");
    config.serves_read_only = values_.is_true("readonlymode.enabled");
    config.keeper_extensions = values_.is_true("keeperExtensions");
    config.keeper_zone = values_.text("keeperAvailabilityZone");
    config.container_check_ms = values_.number("znode.container.checkIntervalMs");
    config.container_never_used_ms = values_.number("znode.container.maxNeverUsedIntervalMs");
    config.containers_per_minute_max = static_cast<std::size_t>(values_.number("znode.container.maxPerMinute"));
  }

  void fill_access() {
    Config& config = reading_.config;
    config.super_digest = values_.text("DigestAuthenticationProvider.superDigest");
    if (!config.super_digest.empty() && !config.super_digest.starts_with("super:")) {
      reading_.warn(values_.origin_of("DigestAuthenticationProvider.superDigest"),
                    "superDigest must have the form super:<base64>; no password can match this value");
    }
    config.digest_enabled = values_.is_true("DigestAuthenticationProvider.enabled");
    config.digest_algorithm = values_.text("DigestAuthenticationProvider.digestAlg");
    if (!replica::is_digest_algorithm(config.digest_algorithm)) {
      reading_.error(values_.origin_of("DigestAuthenticationProvider.digestAlg"),
                     "digestAlg: unknown hash function \"" + config.digest_algorithm +
                         "\"; use, for example, SHA1, SHA-256 or SHA-512");
    }
    fill_four_letter_words();
    read_peer_security(values_, input_, reading_);
    read_auth_config(values_, auth_lines_, reading_);
  }

  void fill_four_letter_words() {
    reading_.config.four_letter_words = split_list(values_.text("4lw.commands.whitelist"));
    for (const std::string& word : reading_.config.four_letter_words) {
      if (word != "*" && !admin::recognise(word)) {
        reading_.warn(values_.origin_of("4lw.commands.whitelist"),
                      "there is no four-letter word \"" + word + "\"; separate words with commas");
      }
    }
  }

  // Returns the value of a setting that is derived from other settings or adjusted, and nullopt for any other setting.
  [[nodiscard]] std::optional<std::string> derived_value(std::string_view name) const {
    const Config& config = reading_.config;
    if (name == "clientPort" && !config.has_plain_port) {
      return "none";
    }
    const formats::ServerLine* own = config.cluster.find(config.node);
    const std::map<std::string_view, std::string> derived = {
        {"minSessionTimeout", std::to_string(config.min_session_timeout_ms)},
        {"maxSessionTimeout", std::to_string(config.max_session_timeout_ms)},
        {"snapCount", std::to_string(config.snapshot_entries)},
        {"dataLogDir", config.log_directory},
        {"clientPortAddress", config.listen_host.empty() ? "0.0.0.0" : config.listen_host},
        {"myid", reading_.is_usable() ? std::to_string(raw(config.node)) : values_.text("myid")},
        {"peerType", own != nullptr && own->observer ? "observer" : "participant"}};
    const auto found = derived.find(name);
    return found == derived.end() ? std::nullopt : std::optional(found->second);
  }

  // Returns the value in normalized form, as the server interprets it.
  [[nodiscard]] std::string effective_value(const Setting& setting, const std::string& text) const {
    if (std::optional<std::string> derived = derived_value(setting.name)) {
      return *std::move(derived);
    }
    if (setting.kind == Kind::yes_no) {
      return reads_as_true(setting, text) ? "yes" : "no";
    }
    if (setting.kind == Kind::boolean || setting.kind == Kind::lenient || setting.is_protection_switch()) {
      return reads_as_true(setting, text) ? "true" : "false";
    }
    const bool is_integer = setting.kind == Kind::integer || setting.kind == Kind::lenient_integer;
    const std::optional<std::int64_t> number = is_integer ? parse_integer(text, true) : std::nullopt;
    return number ? std::to_string(*number) : text;
  }

  void list_effective() {
    for (const Setting& setting : settings()) {
      const GivenValue* found = values_.find(setting);
      const std::string value =
          effective_value(setting, found != nullptr ? found->text : std::string(setting.standard));
      if (found == nullptr && (value.empty() || setting.effect != Effect::active)) {
        continue;
      }
      reading_.effective.push_back(
          Effective{.setting = &setting,
                    .value = setting.kind == Kind::secret && !value.empty() ? "(hidden)" : value,
                    .origin = values_.origin_of(setting.name)});
    }
  }

  const ConfigInput& input_;
  ConfigReading reading_;
  GivenValues values_;
  std::set<std::string_view> malformed_;  // Given, but unusable.
  std::size_t unknown_keys_ = 0;
  GivenGroups groups_;
  GivenServers servers_;
  AuthLines auth_lines_;
  ProtectionCheck protections_;
};

}  // namespace

std::string describe(const Finding& finding) {
  constexpr std::array<std::string_view, 3> words = {"note", "warning", "error"};
  return finding.origin + ": " + std::string(words[static_cast<std::size_t>(finding.severity)]) + ": " + finding.text;
}

bool ConfigReading::is_usable() const {
  return std::ranges::none_of(findings, [](const Finding& finding) { return finding.severity == Severity::error; });
}

ConfigReading read_config(const ConfigInput& input) {
  return Reader(input).read();
}

}  // namespace quorate::server
