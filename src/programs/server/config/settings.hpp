#pragma once

// The table of all settings, with their names, spellings, types, defaults, bounds and meanings. The configuration
// reader, the command-line flags, `check-config` and docs/settings.md are all based on it (operations 1.3, 1.4, 1.8,
// 1.9).

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace quorate::server {

enum class Kind : std::uint8_t {
  integer,
  // Like a Java integer property: it may be hexadecimal with 0x, and an invalid value is ignored.
  lenient_integer,
  decimal,  // A number with a fraction. An invalid value is ignored.
  boolean,  // true or false, in any letter case. Anything else prevents startup.
  lenient,  // Like a Java boolean property: true in any letter case, and anything else is false.
  yes_no,
  text,
  secret,  // Text that is never shown.
};

enum class Effect : std::uint8_t {
  active,    // The setting takes effect.
  ignored,   // It does not apply to Quorate. A value other than the default causes a warning.
  implied,   // Quorate always behaves as the setting requests.
  upcoming,  // This version lacks the feature. Turning it on causes a warning.
};

// Says which values of a setting ask for protection. A line with such a value must either take effect or prevent
// startup, even if it is misspelled (see ProtectionCheck).
enum class Protection : std::uint8_t {
  none,
  when_true,
  when_false,
  when_set,     // Any value except an empty one or the port 0.
  allow_list,   // A list of what is allowed; * allows everything.
  address,      // An address to listen on, other than a wildcard.
  client_auth,  // need protects more than want, and want more than none.
  subtrees,     // A list of the subtrees to protect.
};

struct Setting {
  std::string_view name;
  std::string_view spellings;  // Alternative names, separated by spaces.
  Kind kind = Kind::text;
  std::string_view standard;  // The default as it would be written, or empty if there is none.
  std::int64_t minimum = 0;   // For integers. The default is valid even outside the range.
  std::int64_t maximum = 0;
  std::string_view unit;
  Effect effect = Effect::active;
  // For an active setting, its description in docs/settings.md. Otherwise why it has no effect.
  std::string_view meaning;
  // An out-of-range value is clamped with a warning instead of being invalid.
  bool takes_nearest = false;
  Protection protection = Protection::none;

  [[nodiscard]] bool is_protection_switch() const {
    return protection == Protection::when_true || protection == Protection::when_false;
  }
};

// The settings of one subject, which docs/settings.md lists under one heading.
struct SettingGroup {
  std::string_view title;
  std::span<const Setting> settings;
};

// All settings, in the order of the documentation.
std::span<const Setting> settings();
std::span<const SettingGroup> setting_groups();
// The settings of ZooKeeper that have no effect, and belong to no group.
std::span<const Setting> inert_settings();
// Settings of ZooKeeper's internals, which are ignored with a warning. An entry such as "commitProcessor.*" matches by
// prefix.
std::span<const std::string_view> java_settings();
// Properties of ZooKeeper's Java client, which often share JVMFLAGS with the server's. They are also ignored with a
// warning.
std::span<const std::string_view> java_client_settings();

// Returns the setting with this name or alternative spelling, or nullptr.
const Setting* find_setting(std::string_view key);
bool is_java_setting(std::string_view key);
// Whether `key` belongs to a family of numbered settings, such as server.N or authProvider.N.
bool is_numbered(std::string_view key, std::string_view family);
// The known key that looks most like `key`; empty if none does.
std::string nearest_setting(std::string_view key);

// Returns the command-line flag, such as "--tick-time" for tickTime.
std::string flag_of(const Setting& setting);

// Generates docs/settings.md, with a table for each group followed by the settings that have no effect.
std::string settings_as_markdown();

}  // namespace quorate::server
