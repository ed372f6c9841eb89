#include "auth/principal_names.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <regex.h>
#include <span>
#include <utility>

namespace quorate::auth {
namespace {

using Pattern = std::shared_ptr<const regex_t>;

// Null if it is malformed, or if POSIX would silently read it otherwise than Java.
Pattern compile_pattern(const std::string& text) {
  for (std::size_t i = 0; i + 1 < text.size(); ++i) {
    const std::string_view pair = std::string_view(text).substr(i, 2);
    const bool is_escape = pair[0] == '\\';
    if (is_escape ? !std::string_view(".\\$^*+?()[]{}|@-wWsS").contains(pair[1])
                  : pair == "(?" || pair == "*?" || pair == "+?" || pair == "??") {
      return nullptr;
    }
    i += is_escape ? 1 : 0;
  }
  auto compiled = std::make_unique<regex_t>();
  if (::regcomp(compiled.get(), text.c_str(), REG_EXTENDED) != 0) {
    return nullptr;
  }
  return {compiled.release(), [](regex_t* pattern) {
            const std::unique_ptr<regex_t> owned(pattern);
            ::regfree(pattern);
          }};
}

// Replaces $0 to $9.
std::string with_parameters(std::string_view format, std::span<const std::string_view> parameters) {
  std::string text;
  for (std::size_t i = 0; i < format.size(); ++i) {
    if (format[i] == '$' && i + 1 < format.size() && format[i + 1] >= '0' && format[i + 1] <= '9') {
      const auto number = static_cast<std::size_t>(format[++i] - '0');
      text.append(number < parameters.size() ? parameters[number] : "");
    } else {
      text.push_back(format[i]);
    }
  }
  return text;
}

std::string substituted(const std::string& text, const regex_t& from, std::string_view to, bool is_global) {
  std::string result;
  std::size_t at = 0;
  std::array<regmatch_t, 10> matches{};
  while (::regexec(&from, text.c_str() + at, matches.size(), matches.data(), at > 0 ? REG_NOTBOL : 0) == 0) {
    const std::string_view rest = std::string_view(text).substr(at);
    std::array<std::string_view, 10> groups{};
    std::ranges::transform(matches, groups.begin(), [rest](const regmatch_t& match) {
      return match.rm_so < 0 ? std::string_view("")
                             : rest.substr(static_cast<std::size_t>(match.rm_so),
                                           static_cast<std::size_t>(match.rm_eo - match.rm_so));
    });
    result.append(rest.substr(0, static_cast<std::size_t>(matches[0].rm_so))).append(with_parameters(to, groups));
    at += static_cast<std::size_t>(matches[0].rm_eo);
    if (!is_global || (groups[0].empty() && at == text.size())) {
      break;
    }
    if (groups[0].empty()) {
      result.push_back(text[at++]);
    }
  }
  return result.append(text, at);
}

// Removes `open`, a text and `close` from the front of `rest`, and returns the text.
std::optional<std::string> take_enclosed(std::string_view& rest, std::string_view open, char close) {
  const std::size_t end = rest.find(close, open.size());
  if (!rest.starts_with(open) || end == std::string_view::npos) {
    return std::nullopt;
  }
  std::string text(rest.substr(open.size(), end - open.size()));
  rest.remove_prefix(end + 1);
  return text;
}

}  // namespace

struct PrincipalNames::Rule {
  std::size_t components = 0;  // 0: the rule DEFAULT.
  std::string format;
  Pattern filter;
  Pattern from;
  std::string to;
  bool is_global = false;

  // Reads the rule at the front of `rest`. False if there is none.
  bool parse(std::string_view& rest) {
    if (constexpr std::string_view standard = "DEFAULT"; rest.starts_with(standard)) {
      rest.remove_prefix(standard.size());
      return true;
    }
    const std::optional<std::string> count = take_enclosed(rest, "RULE:[", ':');
    const std::optional<std::string> written = take_enclosed(rest, "", ']');
    if (!count || !written || count->size() != 1 || (*count)[0] < '1' || (*count)[0] > '9') {
      return false;
    }
    components = static_cast<std::size_t>((*count)[0] - '0');
    format = *written;
    if (const std::optional<std::string> text = take_enclosed(rest, "(", ')')) {
      filter = compile_pattern("^(" + *text + ")$");
      if (!filter) {
        return false;
      }
    }
    if (const std::optional<std::string> text = take_enclosed(rest, "s/", '/')) {
      from = compile_pattern(*text);
      const std::optional<std::string> replacement = take_enclosed(rest, "", '/');
      to = replacement.value_or("");
      is_global = rest.starts_with('g');
      rest.remove_prefix(is_global ? 1 : 0);
      return from && replacement;
    }
    return true;
  }

  // `parts`: the realm, then the components.
  [[nodiscard]] std::optional<std::string> apply(std::span<const std::string_view> parts,
                                                 std::string_view default_realm) const {
    if (components == 0) {
      return parts[0] == default_realm ? std::optional(std::string(parts[1])) : std::nullopt;
    }
    const std::string base = with_parameters(format, parts);
    if (parts.size() != components + 1 || (filter && ::regexec(filter.get(), base.c_str(), 0, nullptr, 0) != 0)) {
      return std::nullopt;
    }
    return from ? substituted(base, *from, to, is_global) : base;
  }
};

Result<PrincipalNames> PrincipalNames::create(std::string_view rules, Removed removed) {
  PrincipalNames names;
  names.removed_ = removed;
  while (true) {
    rules.remove_prefix(std::min(rules.find_first_not_of(" \t\r\n"), rules.size()));
    if (rules.empty()) {
      return names;
    }
    auto rule = std::make_shared<Rule>();
    if (!rule->parse(rules)) {
      return failure(ErrorCode::invalid, "rule " + std::to_string(names.rules_.size() + 1) +
                                             " is neither DEFAULT nor RULE:[n:format](regex)s/from/to/ with POSIX "
                                             "extended regular expressions");
    }
    names.rules_.push_back(std::move(rule));
  }
}

std::string PrincipalNames::identity_of(std::string_view principal, std::string_view default_realm) const {
  const std::size_t at = principal.find('@');
  const std::string_view name = principal.substr(0, at);
  if (at == std::string_view::npos || principal.contains('\\') || std::ranges::count(name, '/') > 1) {
    return std::string(principal);
  }
  const std::size_t slash = std::min(name.find('/'), name.size());
  std::vector<std::string_view> parts = {principal.substr(at + 1), name.substr(0, slash)};
  if (slash < name.size()) {
    parts.push_back(name.substr(slash + 1));
  }
  for (const auto& rule : rules_) {
    if (std::optional<std::string> identity = rule->apply(parts, default_realm)) {
      if (identity->find_first_of("/@") != std::string::npos) {
        break;
      }
      return identity->append(removed_.host ? "" : name.substr(slash))
          .append(removed_.realm ? "" : principal.substr(at));
    }
  }
  return std::string(principal);
}

}  // namespace quorate::auth
