#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "support/base/ids.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::tree {

// AccessGains remembers the latest changes of rules that have let somebody read more. A client's watches may have
// missed events before such a change. This is not replicated state, and a server begins without it.
class AccessGains {
 public:
  static constexpr std::size_t count_max = 1024;

  // Call it just before `rules` takes a change that will succeed.
  void note(Zxid zxid, const AccessChange& change, const AccessTable& rules);
  // A snapshot does not say which gains came before it.
  void forget_through(Zxid zxid) { forgotten_ = zxid; }
  // Whether these credentials have gained the right to read `path` after the zxid `since`. With `is_recursive`, a gain
  // below the path counts too.
  [[nodiscard]] bool covers(CredentialsView credentials, std::string_view path, bool is_recursive, Zxid since) const;
  // The zxid of the newest gain, and the zxid up to which gains may be missing. Both start at 0.
  [[nodiscard]] Zxid newest() const { return gains_.empty() ? forgotten_ : gains_.back().zxid; }
  [[nodiscard]] Zxid forgotten() const { return forgotten_; }

 private:
  struct Gain {
    Zxid zxid{};
    std::string scheme;
    std::string id;
    std::string path;
  };

  std::deque<Gain> gains_;  // Oldest first.
  Zxid forgotten_{};
};

}  // namespace quorate::tree
