#include "replicated_log/node/members/address_matcher.hpp"

#include <algorithm>

#include "support/base/text.hpp"

namespace quorate::node {
namespace {

// Whether `known` is consistent with `address`: it either contains the address, or has none of the same IP version.
bool leaves_room_for(const std::vector<std::string>& known, const std::string& address) {
  const auto has_its_version = [&address](const std::string& each) {
    return each.contains(':') == address.contains(':');
  };
  return std::ranges::count(known, address) > 0 || std::ranges::none_of(known, has_its_version);
}

bool has_same_spelling(const formats::ServerLine& one, const formats::ServerLine& other) {
  return lower(one.addresses.front().host) == lower(other.addresses.front().host);
}

}  // namespace

std::vector<std::string> AddressMatcher::addresses_of(const formats::ServerLine& line) {
  if (!lookup_) {
    return {};
  }
  const std::optional<std::vector<std::string>> found = lookup_(line.addresses.front().host);
  is_waiting_ = is_waiting_ || !found;
  return found.value_or(std::vector<std::string>());
}

bool AddressMatcher::is_unresolvable(const formats::ServerLine& line) const {
  const auto found = lookup_ ? lookup_(line.addresses.front().host) : std::nullopt;
  return found && found->empty();
}

bool AddressMatcher::overlaps(const formats::ServerLine& one, const formats::ServerLine& other) {
  if (one.addresses.front().quorum_port != other.addresses.front().quorum_port) {
    return false;
  }
  if (has_same_spelling(one, other)) {
    return true;
  }
  const std::vector<std::string> first = addresses_of(one);
  const std::vector<std::string> second = addresses_of(other);
  return std::ranges::find_first_of(first, second) != first.end();
}

bool AddressMatcher::is_same(const formats::ServerLine& one, const formats::ServerLine& other) {
  if (!overlaps(one, other)) {
    return false;
  }
  if (has_same_spelling(one, other)) {
    return true;
  }
  const std::vector<std::string> first = addresses_of(one);
  const std::vector<std::string> second = addresses_of(other);
  return std::ranges::all_of(first, [&](const std::string& each) { return leaves_room_for(second, each); }) &&
         std::ranges::all_of(second, [&](const std::string& each) { return leaves_room_for(first, each); });
}

}  // namespace quorate::node
