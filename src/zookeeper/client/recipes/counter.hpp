#pragma once

#include <cstdint>
#include <optional>
#include <quorate/counter.hpp>
#include <string>

#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::Counter. It runs one operation at a time, and never applies a change twice (T-12).
class Counter {
 public:
  Counter(Session& session, std::string path, zk::CounterFormat format);

  void get(zk::Callback<std::int64_t> done);
  void add(std::int64_t delta, zk::Callback<std::int64_t> done);
  void compare_and_set(std::int64_t expected, std::int64_t desired, zk::Callback<std::int64_t> done);

 private:
  // Gives the value to store in place of the present one.
  using Change = std::move_only_function<zk::Result<std::int64_t>(std::int64_t)>;
  // A write whose reply was lost. `before` is the stat that it was conditional on, or empty if it was a create.
  struct Doubt {
    std::optional<zk::Stat> before;
    std::string written;
    zk::Error error;
  };

  void start(Change change, zk::Callback<std::int64_t> done);
  void read();
  void on_read(const std::optional<zk::Data>& found);
  [[nodiscard]] bool was_not_applied(const std::optional<zk::Data>& found) const;
  void write(std::int64_t value, const std::optional<zk::Stat>& before);
  void on_write_error(const zk::Error& error, Doubt doubt);
  void finish(zk::Result<std::int64_t> result);

  std::string path_;
  zk::CounterFormat format_;
  Change change_;
  zk::Callback<std::int64_t> done_;
  std::optional<Doubt> doubt_;
  Retrying scope_;
};

}  // namespace quorate::client::recipes
