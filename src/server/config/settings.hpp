#pragma once

// The one table of settings: their names, spellings, types, defaults and bounds, and what they mean. The reader, the
// command-line flags, `check-config` and docs/settings.md all walk it (operations 1.3, 1.4, 1.8, 1.9).

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace quorate::server {

enum class Kind : std::uint8_t {
  integer,
  size,     // As integer; 0x and hexadecimal digits too, as Java reads jute.maxbuffer.
  decimal,  // A number with a fraction.
  boolean,  // true or false in any case; anything else stops the start.
  lenient,  // A boolean property: only true (in any case) is true, everything else is false.
  yes_no,
  text,
  secret,  // Text that is never shown.
};

enum class Effect : std::uint8_t {
  active,    // Does what it says.
  ignored,   // Accepted; there is nothing here that it could change: a warning if it asks for anything.
  implied,   // What it asks for is done in any case.
  upcoming,  // Names a feature that this version lacks: a warning if it asks for it.
};

// Which values of a setting ask for protection. A line with such a value is in force or prevents startup, however it is
// spelled (see ProtectionCheck).
enum class Protection : std::uint8_t {
  none,
  when_true,
  when_false,
  when_set,     // Any value but an empty one, or a port of 0.
  allow_list,   // A list of what is allowed; * allows everything.
  address,      // An address to listen on, other than a wildcard.
  client_auth,  // need protects more than want, and want more than none.
  subtrees,     // A list of the subtrees to protect.
};

struct Setting {
  std::string_view name;
  std::string_view spellings;  // Further ones, blank-separated.
  Kind kind = Kind::text;
  std::string_view standard;  // The default, as it would be written; empty: none.
  std::int64_t minimum = 0;   // For integer and size.
  std::int64_t maximum = 0;
  std::string_view unit;
  Effect effect = Effect::active;
  std::string_view meaning;  // Markdown for the page if the setting is active, and otherwise the reason in a warning.
  // ZooKeeper starts with values beyond the range: the nearest one is taken, with a warning, so that we start too.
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

// The table, in the order in which people look for things.
std::span<const Setting> settings();
std::span<const SettingGroup> setting_groups();
// Settings of ZooKeeper's internals, by name, and by prefix ("commitProcessor.*") where all of a family are: accepted,
// without effect, with a warning.
std::span<const std::string_view> java_settings();
// Properties of ZooKeeper's Java client, which share JVMFLAGS with the server's: accepted in the same way.
std::span<const std::string_view> java_client_settings();

// The setting that a key of a file means, in any of its spellings; nullptr if there is none.
const Setting* find_setting(std::string_view key);
bool is_java_setting(std::string_view key);
// Families like server.N and authProvider.N, whose names carry a number.
bool is_numbered(std::string_view key, std::string_view family);
// The known key that looks most like `key`; empty if none does.
std::string nearest_setting(std::string_view key);

// "tickTime" as a flag: "--tick-time".
std::string flag_of(const Setting& setting);

// docs/settings.md, generated: a table for each group, and then the names of the settings without effect.
std::string settings_as_markdown();

}  // namespace quorate::server
