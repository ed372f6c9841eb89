#pragma once

// Which operations a load consists of, by weight.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/prng.hpp"
#include "support/base/result.hpp"

namespace quorate::client::load {

enum class Kind : std::uint8_t {
  create,    // A new persistent znode.
  set,       // setData on a key, any version.
  get,       // getData of a key.
  exists,    // exists of a key.
  children,  // getChildren of a directory of keys.
  multi,     // One transaction that checks a key and sets the keys that follow it.
  lock,      // Create an ephemeral sequential znode, list its parent and delete it. Counts as one operation.
  watch,     // getData of a key, with a watch.
  churn,     // A create and a pipelined delete of the same znode. Counts as one operation.
  sync,      // sync of the root.
  top,       // getChildren of the load's root, which lists the directories of keys.
};
inline constexpr std::size_t kind_count = 11;

[[nodiscard]] std::string_view kind_name(Kind kind);

class Mix {
 public:
  // Parses text such as "get=90,set=10". Weights are relative. A bare name has weight 1, and an omitted kind has weight
  // 0.
  static Result<Mix> parse(std::string_view text);

  [[nodiscard]] Kind pick(Prng& prng) const;
  [[nodiscard]] std::uint32_t weight(Kind kind) const { return weights_[static_cast<std::size_t>(kind)]; }

 private:
  std::array<std::uint32_t, kind_count> weights_{};
  std::uint64_t total_ = 0;
  Kind first_{};  // The first kind with a positive weight. It is a shortcut for a mix of only one kind.
};

std::string describe(const Mix& mix);

}  // namespace quorate::client::load
