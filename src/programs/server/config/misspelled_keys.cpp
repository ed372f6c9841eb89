#include "programs/server/config/misspelled_keys.hpp"

#include <algorithm>
#include <bit>
#include <cctype>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "support/base/text.hpp"

namespace quorate::server {

namespace {

// A key without its letter case and separators.
struct KeyWords {
  std::vector<std::string> words;  // Sorted.
  std::string letters;             // In the key's order.
  std::uint64_t letter_set = 0;    // One bit for each character, to rule out most settings quickly.
};

std::vector<std::string> split_key(std::string_view key) {
  std::vector<std::string> words;
  const auto at = [key](std::size_t index) { return index < key.size() ? static_cast<unsigned char>(key[index]) : 0; };
  for (std::size_t index = 0; index < key.size(); ++index) {
    if (std::isalnum(at(index)) == 0) {
      continue;
    }
    const int before = index > 0 ? at(index - 1) : 0;
    const bool is_hump =
        std::isupper(at(index)) != 0 && (std::isupper(before) == 0 || std::islower(at(index + 1)) != 0);
    if (std::isalnum(before) == 0 || is_hump) {
      words.emplace_back();
    }
    words.back().push_back(static_cast<char>(std::tolower(at(index))));
  }
  return words;
}

KeyWords words_of_key(std::string_view key) {
  KeyWords result{.words = split_key(key.starts_with("-D") ? key.substr(2) : key), .letters = {}, .letter_set = 0};
  const auto is_prefix = [](const std::string& word) {
    return word == "zookeeper" || word == "zoo" || word == "keeper" || word == "zk" || word == "quorate";
  };
  result.words.erase(result.words.begin(), std::ranges::find_if_not(result.words, is_prefix));
  for (std::string& word : result.words) {
    result.letters += word;
    if (word == "enabled" || word == "required" || word == "enforced") {
      word.pop_back();
    }
    for (const char c : word) {
      result.letter_set |= std::uint64_t{1} << static_cast<unsigned>(c >= 'a' ? c - 'a' : c - '0' + 26);
    }
  }
  std::ranges::sort(result.words);
  return result;
}

// Returns how far the key is from the name, or nullopt if it is not a plausible misspelling of it.
std::optional<std::size_t> key_distance(const KeyWords& key, const KeyWords& name, bool is_switch) {
  constexpr std::size_t reordered = 4;
  const std::size_t errors_max = std::min<std::size_t>(1 + name.letters.size() / 10, 3);
  if (std::cmp_less_equal(std::popcount(key.letter_set ^ name.letter_set), 2 * errors_max) &&
      key.letters.size() <= name.letters.size() + errors_max &&
      name.letters.size() <= key.letters.size() + errors_max) {
    if (const std::size_t errors = edit_distance(key.letters, name.letters, /*counts_swaps_once=*/true);
        errors <= errors_max) {
      return errors;
    }
  }
  if ((key.letter_set & ~name.letter_set) != 0 || !std::ranges::includes(name.words, key.words)) {
    return std::nullopt;
  }
  // A key may lack one word of the name. But two words, as in ssl.enabled, are only enough to identify an on/off
  // setting.
  const std::size_t missing = name.words.size() - key.words.size();
  const bool is_telling = missing == 0 || (missing == 1 && key.words.size() >= (is_switch ? 2U : 3U));
  return is_telling ? std::optional(reordered + missing) : std::nullopt;
}

}  // namespace

const Setting* setting_meant_by(std::string_view key) {
  static const std::vector<std::pair<const Setting*, KeyWords>> names = [] {
    std::vector<std::pair<const Setting*, KeyWords>> all;
    for (const Setting& setting : settings()) {
      all.emplace_back(&setting, words_of_key(setting.name));
    }
    return all;
  }();
  constexpr std::size_t key_bytes_max = 200;
  if (key.size() > key_bytes_max) {
    return nullptr;
  }
  const KeyWords words = words_of_key(key);
  const Setting* closest = nullptr;
  std::size_t least = SIZE_MAX;
  for (const auto& [setting, name] : names) {
    if (std::popcount(words.letter_set & ~name.letter_set) > 3) {
      continue;
    }
    const std::optional<std::size_t> away = key_distance(words, name, setting->is_protection_switch());
    if (away && (*away < least || (*away == least && setting->protection == Protection::none))) {
      closest = setting;
      least = *away;
    }
  }
  return closest;
}

}  // namespace quorate::server
