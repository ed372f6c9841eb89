#include "support/auth/principal_names.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>

#include "support/auth/java_regex.hpp"

namespace quorate::auth {
namespace {

// Removes a decimal number from the front of `rest`.
std::optional<std::size_t> take_rule_number(std::string_view& rest) {
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
  rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
  return error == std::errc{} ? std::optional(number) : std::nullopt;
}

// Replaces $0, $1 and so on. Returns nothing if a $ is not followed by the number of a parameter.
std::optional<std::string> with_parameters(std::string_view format, std::span<const std::string_view> parameters) {
  std::string text;
  for (std::size_t dollar = format.find('$'); dollar != std::string_view::npos; dollar = format.find('$')) {
    text.append(format.substr(0, dollar));
    format.remove_prefix(dollar + 1);
    const std::size_t number = take_rule_number(format).value_or(parameters.size());
    if (number >= parameters.size()) {
      return std::nullopt;
    }
    text.append(parameters[number]);
  }
  return text.append(format);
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

std::unexpected<Error> malformed_rule() {
  return failure(ErrorCode::invalid,
                 "it is neither DEFAULT nor RULE:[n:format](regex)s/from/to/g; as in ZooKeeper, regex cannot contain a "
                 "parenthesis, and from and to cannot contain a slash");
}

std::unexpected<Error> fault_in_rule(std::string_view part, const Error& error) {
  return failure(ErrorCode::invalid, "in \"" + std::string(part.substr(0, 200)) + "\", " + error.message);
}

}  // namespace

struct PrincipalNames::Rule {
  bool is_default = false;
  std::size_t components = 0;
  std::string format;
  std::optional<JavaRegex> filter;
  std::optional<JavaRegex> from;
  JavaRegex::Replacement to;
  bool is_global = false;

  // Reads the rule at the front of `rest`.
  Result<void> parse(std::string_view& rest) {
    if (constexpr std::string_view standard = "DEFAULT"; rest.starts_with(standard)) {
      rest.remove_prefix(standard.size());
      is_default = true;
      return {};
    }
    const std::string head = take_enclosed(rest, "RULE:[", ']').value_or("");
    std::string_view inside = head;
    const std::optional<std::size_t> count = take_rule_number(inside);
    if (!count || *count > components_max || !inside.starts_with(':')) {
      return malformed_rule();
    }
    components = *count;
    format = inside.substr(1);
    if (!with_parameters(format, std::vector<std::string_view>(components + 1))) {
      return failure(ErrorCode::invalid, "in \"" + format + "\", each $ must be followed by a number from 0 to " +
                                             std::to_string(components));
    }
    if (const std::optional<std::string> text = take_enclosed(rest, "(", ')')) {
      Result<JavaRegex> compiled = JavaRegex::compile(*text);
      if (!compiled) {
        return text->contains('(') ? malformed_rule() : fault_in_rule(*text, compiled.error());
      }
      filter = *std::move(compiled);
    }
    return rest.starts_with("s/") ? parse_substitution(rest) : Result<void>();
  }

  Result<void> parse_substitution(std::string_view& rest) {
    const std::optional<std::string> expression = take_enclosed(rest, "s/", '/');
    const std::optional<std::string> text = take_enclosed(rest, "", '/');
    if (!expression || !text) {
      return malformed_rule();
    }
    Result<JavaRegex> compiled = JavaRegex::compile(*expression);
    if (!compiled) {
      return fault_in_rule(*expression, compiled.error());
    }
    Result<JavaRegex::Replacement> replacement = compiled->parse_replacement(*text);
    if (!replacement) {
      return fault_in_rule(*text, replacement.error());
    }
    from = *std::move(compiled);
    to = *std::move(replacement);
    is_global = rest.starts_with('g');
    rest.remove_prefix(is_global ? 1 : 0);
    return {};
  }

  // Returns the short name, or nothing if the rule does not apply. `parts` holds the realm and then the principal's
  // components.
  [[nodiscard]] Result<std::optional<std::string>> apply(std::span<const std::string_view> parts,
                                                         std::string_view default_realm) const {
    if (is_default) {
      return parts[0] == default_realm ? std::optional(std::string(parts[1])) : std::nullopt;
    }
    if (parts.size() != components + 1) {
      return std::nullopt;
    }
    const std::string base = with_parameters(format, parts).value_or("");
    const Result<bool> applies = filter ? filter->matches(base) : Result<bool>(true);
    if (!applies) {
      return std::unexpected(applies.error());
    }
    if (!*applies) {
      return std::nullopt;
    }
    const Result<std::string> name = from ? from->replace(base, to, is_global) : Result<std::string>(base);
    if (!name) {
      return std::unexpected(name.error());
    }
    return std::optional(*name);
  }

  static constexpr std::size_t components_max = 99;
};

Result<PrincipalNames> PrincipalNames::create(std::string_view rules, Removed removed) {
  PrincipalNames names;
  names.removed_ = removed;
  while (true) {
    rules.remove_prefix(std::min(rules.find_first_not_of(" \t\r\n\f\v"), rules.size()));
    if (rules.empty()) {
      return names;
    }
    auto rule = std::make_shared<Rule>();
    if (const Result<void> parsed = rule->parse(rules); !parsed) {
      return failure(ErrorCode::invalid,
                     "rule " + std::to_string(names.rules_.size() + 1) + ": " + parsed.error().message);
    }
    names.rules_.push_back(std::move(rule));
  }
}

Result<std::string> PrincipalNames::identity_of(std::string_view principal, std::string_view default_realm) const {
  const std::size_t at = principal.find('@');
  const std::string_view name = principal.substr(0, at);
  if (at == std::string_view::npos || principal.contains('\\') || std::ranges::count(name, '/') > 1 ||
      principal.find_first_of("/@", at + 1) != std::string_view::npos) {
    return std::string(principal);
  }
  const std::size_t slash = std::min(name.find('/'), name.size());
  std::vector<std::string_view> parts = {principal.substr(at + 1), name.substr(0, slash)};
  if (slash < name.size()) {
    parts.push_back(name.substr(slash + 1));
  }
  for (std::size_t number = 0; number < rules_.size(); ++number) {
    const Result<std::optional<std::string>> applied = rules_[number]->apply(parts, default_realm);
    if (!applied) {
      return failure(ErrorCode::invalid, "rule " + std::to_string(number + 1) +
                                             " of security.auth_to_local cannot be applied to " +
                                             std::string(principal.substr(0, 200)) + ": " + applied.error().message);
    }
    if (std::optional<std::string> identity = *applied) {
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
