#include "programs/server/config/settings.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include <map>
#include <vector>

#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::server {

namespace {

// Calls `visit` with the name and each further spelling of the setting; stops when it returns true.
template <class Visit>
bool any_spelling(const Setting& setting, Visit visit) {
  return visit(setting.name) || std::ranges::any_of(split_nonempty(setting.spellings, ' '), visit);
}

// Escapes the characters that have a special meaning in a Markdown table cell.
std::string cell(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '|' || c == '<' || c == '*' || c == '_') {
      out.push_back('\\');
    }
    out.push_back(c);
  }
  return out;
}

void list_name(std::string& names, std::string_view name) {
  names += (names.empty() ? "`" : ", `") + std::string(name) + "`";
}

void list_spellings(std::string& names, const Setting& setting) {
  any_spelling(setting, [&](std::string_view spelling) {
    list_name(names, spelling);
    return false;
  });
}

// Returns "" for obvious ranges, such as that of an integer or a port number.
std::string range_of(const Setting& setting) {
  if (setting.kind != Kind::integer && setting.kind != Kind::lenient_integer) {
    return {};
  }
  const std::string end = setting.takes_nearest ? ", clamped)" : ")";
  if (setting.maximum >= INT32_MAX) {
    return setting.takes_nearest ? " (" + std::to_string(setting.minimum) + " or more" + end : "";
  }
  if (setting.maximum == UINT16_MAX) {
    return {};
  }
  return " (" + std::to_string(setting.minimum) + " to " + std::to_string(setting.maximum) + end;
}

std::string default_of(const Setting& setting) {
  constexpr std::array<std::string_view, 5> shown_units = {"ms", "ticks", "bytes", "KiB", "MiB"};
  const bool shows_unit = std::ranges::count(shown_units, setting.unit) > 0 && setting.standard != "-1";
  return cell(setting.standard) + (shows_unit ? " " + std::string(setting.unit) : "");
}

// Lists the settings that have an effect, or those that have none. Settings with the same default and meaning, such as
// ssl.crl and ssl.quorum.crl, share a row.
std::string rows_as_markdown(std::span<const Setting> listed, bool are_active) {
  struct Row {
    std::string names;
    std::string rest;
  };
  std::vector<Row> rows;
  for (const Setting& setting : listed) {
    if ((setting.effect == Effect::active) != are_active) {
      continue;
    }
    const std::string rest =
        (are_active ? default_of(setting) + range_of(setting) + " | " : "") + cell(setting.meaning);
    const auto row = std::ranges::find(rows, rest, &Row::rest);
    list_spellings((row == rows.end() ? rows.emplace_back(Row{.names = "", .rest = rest}) : *row).names, setting);
  }
  return list_of(rows, [](const Row& row) { return "| " + row.names + " | " + row.rest + " |\n"; }, "");
}

std::string group_as_markdown(const SettingGroup& group) {
  return "\n## " + std::string(group.title) + "\n\n| Setting | Default (range) | Meaning |\n|---|---|---|\n" +
         rows_as_markdown(group.settings, /*are_active=*/true);
}

std::string names_in(std::span<const std::string_view> list) {
  std::string names;
  for (const std::string_view name : list) {
    list_name(names, name);
  }
  return names;
}

std::string inert_settings_as_markdown() {
  std::string out =
      "\n## Settings without effect\n\n"
      "These are the remaining settings of ZooKeeper 3.9. They are accepted with any value, unless the row says "
      "otherwise. If such a setting would change ZooKeeper's behavior, the log and `quorate check-config` say that it "
      "has no effect.\n\n"
      "| Setting | Why it has no effect |\n|---|---|\n";
  out += rows_as_markdown(settings(), /*are_active=*/false);
  out += "| " + names_in(java_settings()) +
         " | They tune or test the threads, buffers, libraries and diagnostics of ZooKeeper's Java code, which Quorate "
         "does not contain. Use `clientLoops` for threads, and the [metrics](metrics.md) in place of JMX. |\n";
  out += "| " + names_in(java_client_settings()) + " | They configure ZooKeeper's Java client. |\n";
  return out;
}

std::string protections_as_markdown() {
  constexpr std::array<std::string_view, 8> values = {"",
                                                      "`true`",
                                                      "`false` or `no`",
                                                      "Any value",
                                                      "A shorter list",
                                                      "An address other than a wildcard",
                                                      "`need` or `want`",
                                                      "More subtrees"};
  std::string out =
      "\n## Settings that protect\n\n"
      "If the server cannot apply a line that asks for one of these protections, that line [prevents "
      "startup](security.md#lines-that-ask-for-protection).\n\n"
      "| Value that protects | Settings |\n|---|---|\n";
  for (std::size_t kind = 1; kind < values.size(); ++kind) {
    std::string names;
    for (const Setting& setting : settings()) {
      if (static_cast<std::size_t>(setting.protection) == kind) {
        list_name(names, setting.name);
      }
    }
    out += "| " + std::string(values[kind]) + " | " + names + " |\n";
  }
  return out;
}

}  // namespace

const Setting* find_setting(std::string_view key) {
  static const auto by_spelling = [] {
    std::map<std::string_view, const Setting*> index;
    for (const Setting& setting : settings()) {
      any_spelling(setting, [&](std::string_view spelling) {
        index.emplace(spelling, &setting);
        return false;
      });
    }
    return index;
  }();
  const auto found = by_spelling.find(key);
  return found == by_spelling.end() ? nullptr : found->second;
}

bool is_java_setting(std::string_view key) {
  return std::ranges::any_of(java_settings(), [key](std::string_view name) {
    return name.ends_with('*') ? key.starts_with(name.substr(0, name.size() - 1)) : key == name;
  });
}

bool is_numbered(std::string_view key, std::string_view family) {
  return key.size() > family.size() + 1 && key.starts_with(family) && key[family.size()] == '.';
}

std::string nearest_setting(std::string_view key) {
  // Longer keys may have more typos. Beyond this edit distance, the key probably means something else.
  std::size_t best = std::min<std::size_t>(2 + key.size() / 8, key.size() / 2 + 1);
  std::string_view nearest;
  if (key.size() > 200) {
    return {};
  }
  const auto consider = [&](std::string_view spelling) {
    if (key.size() > spelling.size() + best || spelling.size() > key.size() + best) {
      return false;  // The difference in length alone exceeds the best distance.
    }
    const std::size_t away = edit_distance(lower(key), lower(spelling), /*counts_swaps_once=*/false);
    if (away < best || (away == best && nearest.empty())) {
      best = away;
      nearest = spelling;
    }
    return false;
  };
  for (const Setting& setting : settings()) {
    any_spelling(setting, consider);
  }
  for (const std::string_view name : java_settings()) {
    if (!name.ends_with('*')) {
      consider(name);
    }
  }
  return std::string(nearest);
}

std::string flag_of(const Setting& setting) {
  std::string flag = "--";
  bool after_lower = false;
  for (const char c : setting.name) {
    const auto letter = static_cast<unsigned char>(c);
    if (c == '.' || c == '_' || c == '-') {
      flag.push_back('-');
      after_lower = false;
      continue;
    }
    if (std::isupper(letter) != 0 && after_lower) {
      flag.push_back('-');
    }
    after_lower = std::isupper(letter) == 0;
    flag.push_back(static_cast<char>(std::tolower(letter)));
  }
  return flag;
}

std::string settings_as_markdown() {
  std::string out =
      "# Settings\n\n"
      "A configuration file has the format of ZooKeeper's `zoo.cfg` (Java properties). `quorate check-config FILE` "
      "shows the effective values and their sources, and with `--markdown` it prints this page.\n\n"
      "- Each setting in the groups below is also a flag of `quorate serve`: `tickTime` is `--tick-time`, and "
      "`jute.maxbuffer` is `--jute-maxbuffer`. `--set NAME=VALUE` sets any setting.\n"
      "- The prefix `zookeeper.` is accepted on the command line only. In a file it has no effect, as in ZooKeeper.\n"
      "- An unknown key causes a warning that suggests a similar name.\n"
      "- If a key is set twice, the last line counts, and an invalid value in an earlier one is only a warning.\n"
      "- An invalid number prevents startup, and the error names the range. Where it is \"clamped\", the "
      "server warns and uses the nearest valid value.\n"
      "- As in ZooKeeper, an invalid number for one of its Java properties, such as `preAllocSize=64M`, is ignored. "
      "The "
      "server warns of it. The setting's own flag accepts only valid numbers.\n"
      "- A boolean is `true` or `false`. Any other value prevents startup, or counts as false where ZooKeeper reads it "
      "that way. The rules are stricter for the [settings that protect](#settings-that-protect).\n"
      "- Lists are separated by commas. Several names in one row are spellings of one setting, or the same setting for "
      "different ports or stores.\n";
  for (const SettingGroup& group : setting_groups()) {
    out += group_as_markdown(group);
  }
  out +=
      "\n## Numbered settings\n\n"
      "- `server.N=host:port:port[:role][;[host:]port[;[host:]port]]` lists the member whose `myid` is `N`. The other "
      "servers connect to the first port, and the second is unused. The ports after the semicolons are its "
      "`clientPort` and `secureClientPort`. With only one such line the server runs standalone, unless "
      "`standaloneEnabled=false`.\n"
      "- `group.N=ID:ID:...` and `weight.ID=NUMBER` define [groups and weights](quorums.md) of voters.\n"
      "- `authProvider.N`: ZooKeeper's own providers are recognized. Any other provider prevents startup, because its "
      "checks would be missing. The sample `KeyAuthenticationProvider` and values that name no provider are ignored.\n"
      "- `superUser.N` names a further SASL identity with all rights.\n";
  return out + protections_as_markdown() + inert_settings_as_markdown();
}

}  // namespace quorate::server
