#include "programs/server/config/protection_check.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

#include "programs/server/config/misspelled_keys.hpp"
#include "programs/server/config/peer_security_config.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "zookeeper/history/paths.hpp"

namespace quorate::server {

namespace {

// Returns the value that turns this setting's protection on if `protects` is set, and off otherwise.
std::string_view switch_word(const Setting& setting, bool protects) {
  const bool value = protects == (setting.protection == Protection::when_true);
  if (setting.kind == Kind::yes_no) {
    return value ? "yes" : "no";
  }
  return value ? "true" : "false";
}

bool allows_more(const Setting& setting, std::string_view in_force, std::string_view asked) {
  const std::vector<std::string> allowed = split_list(asked);
  if (std::ranges::count(allowed, "*") > 0) {
    return false;
  }
  if (in_force.empty()) {
    return setting.standard.empty();  // A list without a default allows everything until it is set.
  }
  const std::vector<std::string> standard = split_list(setting.standard);
  return std::ranges::any_of(split_list(in_force), [&](const std::string& item) {
    return std::ranges::count(allowed, item) == 0 && std::ranges::count(standard, item) == 0;
  });
}

bool has_other_subtree(std::string_view asked, std::string_view in_force) {
  const std::vector<std::string> covered = split_list(in_force);
  return std::ranges::any_of(split_list(asked),
                             [&](const std::string& path) { return !history::is_within_any(path, covered); });
}

// Recognises guessed names for history.exclude and history.enabled that are too far off to count as misspellings.
// `value` is translated for the returned setting, so "disable...=true" becomes "false".
const Setting* history_setting_guessed_by(const std::string& key, std::string& value) {
  const std::string letters = lower(key);
  if (!letters.contains("history") && !letters.contains("journal")) {
    return nullptr;
  }
  if (meant_value(value).starts_with('/') &&
      (letters.contains("exc") || letters.contains("ignore") || letters.contains("skip"))) {
    return find_setting("history.exclude");
  }
  if (letters.contains("disable") && meant_boolean(value) == true) {
    value = "false";
    return find_setting("history.enabled");
  }
  return letters == "history" && meant_boolean(value) == false ? find_setting("history.enabled") : nullptr;
}

int client_auth_rank(std::string_view value) {
  const std::string word = lower(value);
  return word == "none" || meant_boolean(word) == false ? 0 : word == "want" ? 1 : 2;
}

bool is_unset_value(const Setting& setting, std::string_view value) {
  return value.empty() || (setting.kind == Kind::integer && value == "0");
}

// Whether the value `written` asks for a protection that the effective value `in_force` does not give.
bool asks_for_more(const Setting& setting, std::string_view written, const std::string& in_force) {
  const std::string_view asked = meant_value(written);
  const auto is_everywhere = [](std::string_view host) {
    return host.empty() || formats::is_wildcard(formats::without_brackets(host));
  };
  switch (setting.protection) {
    case Protection::none:
      return false;
    case Protection::when_true:
      return !reads_as_true(setting, in_force) && meant_boolean(written).value_or(true);
    case Protection::when_false:
      return reads_as_true(setting, in_force) && !meant_boolean(written).value_or(asked.empty());
    case Protection::when_set:
      return !is_unset_value(setting, asked) && asked != in_force && written != in_force;
    case Protection::allow_list:
      return !asked.empty() && allows_more(setting, in_force, asked);
    case Protection::address:
      return !is_everywhere(asked) && is_everywhere(in_force);
    case Protection::client_auth:
      return client_auth_rank(asked) > client_auth_rank(in_force);
    case Protection::subtrees:
      return written != in_force && has_other_subtree(asked, in_force);
  }
  fail("every kind of protection is handled");
}

// Whether the setting only describes a port or a protection that is off, so that its value changes nothing.
bool is_unused_detail(const Setting& setting, const Config& config) {
  const std::string_view name = setting.name;
  const auto has_http_port = [&config](bool has_commands) {
    return std::ranges::count(config.admin.ports, has_commands, &HttpPortConfig::has_commands) > 0;
  };
  if (name.starts_with("ssl.quorum.")) {
    return !config.admin.tls && !(config.peer_security_config && config.peer_security_config->certificates);
  }
  if (name.starts_with("ssl.") || name == "secureClientPortAddress") {
    return !config.client_tls;
  }
  if (name.starts_with("admin.") || name.starts_with("metricsProvider.")) {
    return !has_http_port(name.starts_with("admin."));
  }
  return (name == "history.exclude" && !config.history.is_enabled) ||
         (name == "clusterSecretFile" && config.cluster.is_alone()) ||
         (name == "enforce.auth.schemes" && config.enforced_schemes.empty());
}

// Whether a later line cancels a protection that an earlier line turned on. Choosing another allow list, address or
// file does not count. Nor does overriding a line that only repeats the default.
bool is_undone(const Setting& setting, std::string_view earlier, const std::string& in_force) {
  if (setting.is_protection_switch()) {
    return asks_for_more(setting, earlier, std::string(setting.standard));
  }
  return setting.protection == Protection::subtrees ||
         (setting.protection == Protection::when_set && is_unset_value(setting, in_force));
}

std::string fault_of_value(const Setting& setting, const std::string& value) {
  if (setting.is_protection_switch()) {
    return fmt::format(
        "{}: \"{}\" is read as {}, as ZooKeeper does, which leaves this protection off; write {} (or {}) with nothing "
        "else on the line",
        setting.name, value, switch_word(setting, false), switch_word(setting, true), switch_word(setting, false));
  }
  const std::size_t comment = value.find('#');
  if (setting.protection == Protection::allow_list && value.find(',', comment) != std::string::npos) {
    return fmt::format("{}: what follows # would be part of the list; move the comment to a line of its own",
                       setting.name);
  }
  return {};
}

constexpr std::string_view jvm_trust_store_key = "javax.net.ssl.trustStore";

// Whether the setting is empty and therefore unsafe. An empty address listens on all interfaces, and an empty trust
// store leaves no authority to check certificates against.
bool is_open_without_value(const Setting& setting, const GivenValues& values, const Config& config) {
  const bool is_trust_store =
      setting.name == "ssl.quorum.trustStore.location" ||
      (setting.name == "ssl.trustStore.location" && client_auth_rank(values.text("ssl.clientAuth")) > 0 &&
       values.text("ssl.server.trustStore.location").empty());
  // An empty admin.serverAddress means loopback.
  const bool is_address = setting.protection == Protection::address && setting.name != "admin.serverAddress";
  return (is_trust_store || is_address) && values.text(setting.name).empty() && !is_unused_detail(setting, config);
}

}  // namespace

void ProtectionCheck::note_setting(const Setting& setting, const GivenValue& value, bool is_flag) {
  if (setting.protection != Protection::none) {
    lines_.push_back({&setting, std::string(setting.name), value, is_flag ? Source::flag : Source::file});
  }
}

void ProtectionCheck::note_ignored(const std::string& key, const GivenValue& value) {
  if (key.starts_with(';') || key.starts_with("//")) {
    return;  // A comment in the style of another format.
  }
  if (key == jvm_trust_store_key) {
    for (const char* name : {"ssl.trustStore.location", "ssl.quorum.trustStore.location"}) {
      lines_.push_back({find_setting(name), key, value, Source::ignored_key});
    }
    return;
  }
  if (!lines_.empty() && lines_.back().setting == find_setting("history.exclude") && key.starts_with('/')) {
    lines_.push_back({lines_.back().setting, key, {.text = key, .origin = value.origin}, Source::ignored_key});
    return;  // The list was continued on a new line, but the previous line lacks the backslash.
  }
  GivenValue guessed = value;
  if (const Setting* const setting = history_setting_guessed_by(key, guessed.text)) {
    lines_.push_back({setting, key, guessed, Source::ignored_key});
    return;
  }
  const Setting* const setting = setting_meant_by(key);
  if (setting != nullptr && setting->protection != Protection::none) {
    lines_.push_back({setting, key, value, Source::ignored_key});
  } else if (key.starts_with("metricsProvider.ssl.")) {
    lines_.push_back({nullptr, key, value, Source::ignored_key});
  }
}

void ProtectionCheck::note_value(const std::string& key, const GivenValue& value) {
  const std::string_view text = meant_value(value.text);
  if (!text.contains('=') || key.starts_with(';') || key.starts_with("//")) {
    return;
  }
  for (const Setting& setting : settings()) {
    const std::size_t at =
        setting.protection == Protection::none ? std::string_view::npos : text.find(std::string(setting.name) + "=");
    if (at != std::string_view::npos) {
      const std::string_view rest = text.substr(at + setting.name.size() + 1);
      const GivenValue hidden{.text = std::string(rest.substr(0, rest.find(' '))), .origin = value.origin};
      lines_.push_back({&setting, key, hidden, Source::other_value});
    }
  }
}

std::string ProtectionCheck::fault_of(const Line& line, const Line* last, const GivenValues& values,
                                      const Config& config) {
  if (line.setting == nullptr) {
    return config.admin.metrics_tls && !line.value.text.empty()
               ? fmt::format("unknown setting \"{}\" cannot be honoured; correct or remove it", line.key)
               : std::string();
  }
  const Setting& setting = *line.setting;
  const std::string in_force = values.text(setting.name);
  if (line.key == jvm_trust_store_key && !is_open_without_value(setting, values, config)) {
    return {};
  }
  // An empty value often comes from an unset template variable.
  if (&line == last && line.source == Source::file && is_open_without_value(setting, values, config)) {
    return fmt::format(
        "{} is empty, which would {}; give it a value, or remove the line", setting.name,
        setting.protection == Protection::address ? "open the port on all interfaces" : "name no trusted authority");
  }
  if (&line == last && !setting.is_protection_switch()) {
    return fault_of_value(setting, line.value.text);
  }
  if (!asks_for_more(setting, line.value.text, in_force) ||
      (!setting.is_protection_switch() && is_unused_detail(setting, config))) {
    return {};
  }
  if (line.source == Source::other_value) {
    return fmt::format("{} is part of the value of \"{}\" and has no effect there; put it on a line of its own",
                       setting.name, line.key);
  }
  if (line.source == Source::ignored_key && line.key == "zookeeper." + std::string(setting.name)) {
    return fmt::format(
        "{} asks for protection, but has no effect in a file, as in ZooKeeper; write {} or remove the line", line.key,
        setting.name);
  }
  if (line.source == Source::ignored_key) {
    return fmt::format(
        "unknown setting \"{}\" is ignored; did you mean {}? It asks for protection, so correct or remove it", line.key,
        setting.name);
  }
  if (&line == last) {
    return fault_of_value(setting, line.value.text);
  }
  // A flag is meant to override the file.
  if (last != nullptr && last->source == line.source && is_undone(setting, line.value.text, in_force)) {
    if (setting.protection == Protection::subtrees) {
      return fmt::format(
          "{} is set again at {}, and only the last line counts; name all paths in one line, with commas", setting.name,
          last->value.origin);
    }
    return fmt::format("{} asks for protection here, but {} turns it off again; remove one of the two", setting.name,
                       last->value.origin);
  }
  return {};
}

void ProtectionCheck::finish(const GivenValues& values, std::size_t errors_max, ConfigReading& reading) const {
  std::map<const Setting*, const Line*> last;
  for (const Line& line : lines_) {
    if (line.source == Source::file || line.source == Source::flag) {
      last[line.setting] = &line;
    }
  }
  std::vector<Finding> errors;
  std::set<std::string> origins;
  for (const Line& line : lines_) {
    if (std::string fault = fault_of(line, last[line.setting], values, reading.config);
        !fault.empty() && errors.size() < errors_max) {
      errors.push_back({Finding::Severity::error, line.value.origin, std::move(fault)});
      origins.insert(line.value.origin);
    }
  }
  std::erase_if(reading.findings, [&origins](const Finding& finding) {
    return finding.severity != Finding::Severity::error && origins.contains(finding.origin);
  });
  reading.findings.insert(reading.findings.end(), errors.begin(), errors.end());
}

}  // namespace quorate::server
