#include "programs/cli/caps/targets.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "support/base/text.hpp"
#include "zookeeper/tree/acl/address.hpp"

namespace quorate::cli::caps {
namespace {

constexpr std::string_view pattern_characters = "*?[{|^";

// Whether `subject` follows RFC 2253 as Java formats it: keys are uppercase or numeric, and there are no blanks around
// the separators. A literal `*` is allowed only as the first label of a host name.
bool is_written_like_a_subject(std::string_view subject) {
  bool is_in_key = true;
  char previous = ',';
  for (std::size_t at = 0; at < subject.size(); previous = subject[at++]) {
    const char each = subject[at];
    if (is_in_key) {
      is_in_key = each != '=' || previous == ',';
      if (is_in_key && !(each >= 'A' && each <= 'Z') && !(each >= '0' && each <= '9') && each != '.') {
        return false;
      }
    } else if (each == '\\') {
      at = std::min(at + 1, subject.size() - 1);
    } else if (each == '*' ? previous != '=' || !subject.substr(at + 1).starts_with('.')
                           : each == ' ' && (previous == '=' || at + 1 == subject.size() || subject[at + 1] == ',')) {
      return false;
    } else {
      is_in_key = each == ',' || each == '+';
    }
  }
  return !is_in_key;
}

std::string doubt_about_identity(std::string_view name) {
  const std::string_view scheme = take_field(name, ':');
  if (scheme == "x509") {
    return is_written_like_a_subject(name)
               ? ""
               : "name one whole subject as quorate sessions shows it, without patterns or blanks around commas, such "
                 "as x509:CN=batch,O=Example";
  }
  if (name.find_first_of(pattern_characters) != std::string_view::npos || name.contains(',') || trimmed(name) != name) {
    return fmt::format(
        "an identity is one exact name, such as {}:batch, and not a pattern or a list; set a cap for each", scheme);
  }
  return {};
}

std::string doubt_about_range(std::string_view target) {
  const tree::AddressPrefix range = tree::parse_address_prefix(target).value_or(tree::AddressPrefix{});
  const auto& bytes = range.address.bytes;
  const bool is_v4 = range.address.bits == 32;
  if (is_v4 ? bytes[0] >= 224 && bytes[0] < 240 && range.bits >= 4 : bytes[0] == 0xFF && range.bits >= 8) {
    return "no client has a multicast address; a range looks like 10.0.0.0/8 or 2001:db8::/32";
  }
  const auto is_zero = [](std::uint8_t byte) { return byte == 0; };
  if (range.bits == range.address.bits && std::ranges::all_of(bytes, is_zero)) {
    return "no client has this address; write 0.0.0.0/0 for all IPv4 clients, and ::/0 for all IPv6 clients";
  }
  if (!target.contains('/') && (is_v4 ? bytes[2] == 0 && bytes[3] == 0 : target.ends_with("::"))) {
    return fmt::format(
        "{0} names one host; add the length of the network, as in {0}/{1}, or /{2} if you mean that host", target,
        is_v4 ? 16 : 64, range.bits);
  }
  return {};
}

}  // namespace

std::string doubt_about_target(const replica::Cap& cap) {
  if (cap.scope == replica::CapScope::identity) {
    return doubt_about_identity(cap.target);
  }
  if (cap.scope == replica::CapScope::address) {
    return doubt_about_range(cap.target);
  }
  const bool is_pattern = cap.target.find_first_of(pattern_characters) != std::string::npos ||
                          cap.target.contains(",/") || cap.target.contains(" /") || cap.target.ends_with(' ');
  return is_pattern
             ? "a subtree is one exact path, such as /app, and not a pattern or a list; its cap covers all znodes "
               "below it"
             : "";
}

}  // namespace quorate::cli::caps
