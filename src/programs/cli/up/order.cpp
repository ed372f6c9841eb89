#include "programs/cli/up/order.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "programs/cli/up/layout.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

constexpr int none = 0;

// Returns the server number for a digit key, or `none` for any other key.
int server_named(char digit) {
  return digit >= '1' && digit - '0' <= servers_max ? digit - '0' : none;
}

const VerbInfo& info_of(Verb verb) {
  return *std::ranges::find(verbs, verb, &VerbInfo::verb);
}

}  // namespace

std::optional<Order> parse_order(std::string_view text) {
  const std::size_t space = text.find(' ');
  const auto* const found = std::ranges::find(verbs, text.substr(0, space), &VerbInfo::name);
  if (found == verbs.end()) {
    return std::nullopt;
  }
  const std::string_view rest = space == std::string_view::npos ? std::string_view() : text.substr(space + 1);
  Order order{.verb = found->verb};
  if (found->target == Target::nothing) {
    return space == std::string_view::npos ? std::optional(order) : std::nullopt;
  }
  if (found->target == Target::session) {
    // Clients print the id in hexadecimal, and their APIs return it as a signed number.
    order.session = rest.starts_with("0x")
                        ? static_cast<std::int64_t>(parse_number<std::uint64_t>(rest.substr(2), 16).value_or(0))
                        : parse_number<std::int64_t>(rest).value_or(0);
  } else if (rest == "leader") {
    order.server = Order::leader;
  } else if (rest == "all" && found->target == Target::servers) {
    order.server = Order::all;
  } else if (rest.size() == 1) {
    order.server = server_named(rest.front());
  }
  return order.server != none || order.session != 0 ? std::optional(order) : std::nullopt;
}

std::string describe(const Order& order) {
  const std::string_view name = info_of(order.verb).name;
  if (order.session != 0) {
    return fmt::format("{} {}", name, order.session);
  }
  if (order.server < 0) {
    return fmt::format("{} {}", name, order.server == Order::leader ? "leader" : "all");
  }
  return order.server == none ? std::string(name) : fmt::format("{} {}", name, order.server);
}

std::optional<Order> Keys::press(char key) {
  const int server = server_named(key);
  if (chosen_ != nullptr && server != none) {
    const Order order{.verb = chosen_->verb, .server = server};
    chosen_ = nullptr;
    return order;
  }
  const auto* const found = std::ranges::find(verbs, key, &VerbInfo::key);
  chosen_ = key != '\0' && found != verbs.end() ? found : nullptr;  // Any other key cancels the order.
  return std::nullopt;
}

std::string Keys::hint() const {
  if (chosen_ != nullptr) {
    return fmt::format("{} which server? Press its number", chosen_->name);
  }
  std::string text;
  for (const VerbInfo& info : verbs) {
    if (info.key != '\0') {
      append_item(text, fmt::format("{} {}", info.key, info.name));
    }
  }
  return text + ", then the server's number; Ctrl-C stops all";
}

}  // namespace quorate::cli::up
