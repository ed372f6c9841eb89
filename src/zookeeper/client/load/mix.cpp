#include "zookeeper/client/load/mix.hpp"

#include <algorithm>
#include <optional>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::client::load {

namespace {

constexpr std::array<std::string_view, kind_count> names = {"create", "set",   "get",   "exists", "children", "multi",
                                                            "lock",   "watch", "churn", "sync",   "top"};
constexpr std::uint32_t weight_max = 1'000'000;

std::optional<std::size_t> find_kind(std::string_view name) {
  const auto* found = std::find(names.begin(), names.end(), name);
  return found == names.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - names.begin()));
}

}  // namespace

std::string_view kind_name(Kind kind) {
  return names[static_cast<std::size_t>(kind)];
}

Result<Mix> Mix::parse(std::string_view text) {
  Mix mix;
  while (!text.empty()) {
    const std::string_view part = take_field(text, ',');
    const std::size_t equals = part.find('=');
    const std::optional<std::size_t> kind = find_kind(part.substr(0, equals));
    if (!kind) {
      return failure(
          ErrorCode::invalid,
          "\"" + std::string(part) +
              "\" is not an operation; use create, set, get, exists, children, multi, lock, watch, churn, sync or top");
    }
    const std::optional<std::uint32_t> weight = equals == std::string_view::npos
                                                    ? std::optional<std::uint32_t>(1)
                                                    : parse_number<std::uint32_t>(part.substr(equals + 1));
    if (!weight || *weight > weight_max) {
      return failure(ErrorCode::invalid,
                     "\"" + std::string(part) + "\": a weight is a number from 0 to " + std::to_string(weight_max));
    }
    mix.weights_[*kind] = *weight;
  }
  for (std::size_t kind = kind_count; kind-- > 0;) {
    mix.total_ += mix.weights_[kind];
    mix.first_ = mix.weights_[kind] > 0 ? static_cast<Kind>(kind) : mix.first_;
  }
  if (mix.total_ == 0) {
    return failure(ErrorCode::invalid, "the mix names no operation with a weight above 0");
  }
  return mix;
}

Kind Mix::pick(Prng& prng) const {
  ensure(total_ > 0, "a mix that was parsed has an operation");
  if (weight(first_) == total_) {
    return first_;
  }
  std::uint64_t left = prng.below(total_);
  for (std::size_t kind = 0; kind < kind_count; ++kind) {
    if (left < weights_[kind]) {
      return static_cast<Kind>(kind);
    }
    left -= weights_[kind];
  }
  fail("the weights add up to their total");
}

std::string describe(const Mix& mix) {
  std::string text;
  for (std::size_t kind = 0; kind < kind_count; ++kind) {
    if (const std::uint32_t weight = mix.weight(static_cast<Kind>(kind)); weight > 0) {
      append_item(text, std::string(names[kind]) + "=" + std::to_string(weight), ",");
    }
  }
  return text;
}

}  // namespace quorate::client::load
