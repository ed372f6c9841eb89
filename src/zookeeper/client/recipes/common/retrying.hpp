#pragma once

#include <cstdint>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "zookeeper/client/recipes/common/znode_names.hpp"
#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

// A Scope that retries a step after transient errors: a broken connection, overload, or an expired session that is
// renewed. The pause grows until succeeded() is called (T-19). Unlike Retrier, which repeats single calls, it suits
// recipes that must read again before they repeat a write.
class Retrying : public Scope {
 public:
  using Scope::Scope;

  [[nodiscard]] bool will_pass(const zk::Error& error) const {
    return !session().has_ended() && (error.is_transient() || error.code == zk::Code::session_expired);
  }
  // Schedules `step` and returns true if `error` is transient. Otherwise returns false, and the caller must handle the
  // error.
  bool repeats(const zk::Error& error, Task step) {
    if (will_pass(error)) {
      back_off(std::move(step));
    }
    return will_pass(error);
  }
  void back_off(Task step) { retry(attempts_++, std::move(step)); }
  void succeeded() { attempts_ = 0; }

 private:
  std::uint32_t attempts_ = 0;
};

// Returns the parent's path. For a malformed path it returns "/", and leaves the error to the call that uses the path
// itself.
[[nodiscard]] inline std::string path_above(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string_view::npos ? "/" : std::string(path.substr(0, slash));
}

}  // namespace quorate::client::recipes
