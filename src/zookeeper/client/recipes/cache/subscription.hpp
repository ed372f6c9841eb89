#pragma once

#include <functional>
#include <optional>
#include <string>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::Configuration. It follows the data of one znode through changes, deletions, reconnects
// and new sessions, and always ends up with the newest value (T-09).
class Subscription {
 public:
  // Gets each new value; no_node when the znode turns out to be missing; or a final error.
  using Listener = std::move_only_function<void(zk::Result<zk::Data>)>;

  Subscription(Session& session, std::string path, Listener listener);

  [[nodiscard]] std::optional<MonoTime> stale_since() const { return stale_since_; }

 private:
  void synchronize();
  void read();
  void await_creation();
  void report(std::int64_t zxid, zk::Result<zk::Data> value);
  void on_error(const zk::Error& error);

  std::string path_;
  Listener listener_;
  std::optional<std::int64_t> reported_zxid_;  // The mzxid last reported, or 0 if the znode was reported missing.
  std::optional<MonoTime> stale_since_;
  Scope life_;
  Retrying attempt_;
};

}  // namespace quorate::client::recipes
