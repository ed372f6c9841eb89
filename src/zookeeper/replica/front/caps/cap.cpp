#include "zookeeper/replica/front/caps/cap.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/acl/address.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::replica {
namespace {

constexpr auto cap_rate_fields = std::to_array<std::pair<std::string_view, std::uint64_t CapRates::*>>(
    {{"requests", &CapRates::requests}, {"bytes", &CapRates::bytes}, {"sessions", &CapRates::sessions}});

Result<void> check_capped_identity(std::string_view target) {
  const std::string_view scheme = take_field(target, ':');
  if ((scheme != "digest" && scheme != "sasl" && scheme != "x509") || target.empty()) {
    return failure(ErrorCode::invalid, "an identity is digest:USER, sasl:NAME or x509:SUBJECT");
  }
  if (scheme == "digest" && target.contains(':')) {
    return failure(ErrorCode::invalid, "name a digest user without a password or hash, because anyone can read caps");
  }
  return {};
}

Result<void> check_capped_range(std::string_view target) {
  const std::optional<tree::AddressPrefix> range = tree::parse_address_prefix(target);
  if (!range) {
    return failure(ErrorCode::invalid,
                   "an address range looks like 10.1.2.3, 10.0.0.0/16 or 2001:db8::/32, and has no host name, port or "
                   "pattern; its length is at most 32, or 128 for IPv6");
  }
  constexpr tree::AddressPrefix mapped{.address = {.bytes = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF}, .bits = 128},
                                       .bits = 96};
  if (range->bits >= mapped.bits && tree::covers(mapped, range->address)) {
    return failure(ErrorCode::invalid, "write an IPv4-mapped range as IPv4, which is how the servers see its clients");
  }
  return {};
}

std::optional<CapRates> parse_cap_rates(std::string_view data) {
  CapRates rates;
  for (data = trimmed(data); !data.empty(); data = trimmed(data)) {
    std::string_view value = take_field(data, ' ');
    const std::string_view name = take_field(value, '=');
    const auto* field = std::ranges::find_if(cap_rate_fields, [name](const auto& each) { return each.first == name; });
    const std::uint64_t rate = parse_number<std::uint64_t>(value).value_or(0);
    if (field == cap_rate_fields.end() || rate == 0 || std::exchange(rates.*field->second, rate) != 0) {
      return std::nullopt;
    }
  }
  return rates;
}

Result<Cap> parse_cap(const CapZnode& znode) {
  std::string_view rest = std::string_view(znode.name).substr(std::min(cap_name_prefix.size(), znode.name.size()));
  const auto* scope = std::ranges::find(cap_scope_names, take_field(rest, ':'));
  std::string target;
  if (scope == cap_scope_names.end() || !percent_decode(rest, /*is_query=*/false, target)) {
    return failure(ErrorCode::invalid, "its name is not of the form limit:SCOPE:TARGET");
  }
  const std::optional<CapRates> rates = parse_cap_rates(znode.data);
  if (!rates) {
    return failure(ErrorCode::invalid, "its data is not of the form requests=N bytes=N sessions=N");
  }
  Cap cap{.scope = static_cast<CapScope>(scope - cap_scope_names.begin()), .target = target, .rates = *rates};
  if (const Result<void> checked = check_cap(cap); !checked) {
    return std::unexpected(checked.error());
  }
  return cap;
}

}  // namespace

Result<void> check_cap_target(const Cap& cap) {
  if (cap.target.size() > cap_target_bytes_max) {
    return failure(ErrorCode::invalid,
                   "the target of a cap has at most " + std::to_string(cap_target_bytes_max) + " bytes");
  }
  if (cap.scope == CapScope::identity) {
    return check_capped_identity(cap.target);
  }
  if (cap.scope == CapScope::address) {
    return check_capped_range(cap.target);
  }
  if (!tree::is_valid_path(cap.target)) {
    return failure(ErrorCode::invalid,
                   "a subtree is the absolute path of a znode, without a slash at its end, such as /app");
  }
  return {};
}

Result<void> check_cap(const Cap& cap) {
  const auto [requests, bytes, sessions] = cap.rates;
  if (cap.rates == CapRates{}) {
    return failure(ErrorCode::invalid, "a cap needs a rate of requests, bytes or sessions");
  }
  if (std::max({requests, bytes, sessions}) > cap_rate_max) {
    return failure(ErrorCode::invalid, "a rate is at most " + std::to_string(cap_rate_max) + " a second");
  }
  if (sessions > 0 && cap.scope != CapScope::address) {
    return failure(ErrorCode::invalid, "new sessions can be capped only for an address range");
  }
  return check_cap_target(cap);
}

bool has_same_target(const Cap& one, const Cap& other) {
  if (one.scope != CapScope::address || other.scope != CapScope::address) {
    return one.scope == other.scope && one.target == other.target;
  }
  const auto first = tree::parse_address_prefix(one.target);
  const auto second = tree::parse_address_prefix(other.target);
  return first && second && first->bits == second->bits && tree::covers(*first, second->address);
}

std::string cap_znode_name(const Cap& cap) {
  std::string name(cap_name_prefix);
  name.append(cap_scope_names.at(std::to_underlying(cap.scope))).append(":");
  for (const char each : cap.target) {
    const auto byte = static_cast<unsigned char>(each);
    const bool is_escaped = byte <= ' ' || byte > '~' || each == '/' || each == '%';
    name += is_escaped ? "%" + upper(bytes_to_hex({&each, 1})) : std::string{each};
  }
  return name;
}

std::string cap_znode_data(const Cap& cap) {
  std::string data;
  for (const auto& [name, rate] : cap_rate_fields) {
    if (cap.rates.*rate > 0) {
      append_item(data, std::string(name) + "=" + std::to_string(cap.rates.*rate), " ");
    }
  }
  return data;
}

std::vector<StoredCap> read_caps(std::vector<CapZnode> znodes) {
  std::ranges::sort(znodes, {}, &CapZnode::name);
  std::vector<StoredCap> stored;
  std::size_t valid = 0;
  for (CapZnode& znode : znodes) {
    Result<Cap> cap = parse_cap(znode);
    if (cap && ++valid > caps_max) {
      cap = failure(ErrorCode::invalid, "there are more than " + std::to_string(caps_max) + " caps");
    }
    stored.push_back({.name = std::move(znode.name), .cap = std::move(cap)});
  }
  return stored;
}

}  // namespace quorate::replica
