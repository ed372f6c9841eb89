#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "zookeeper/client/recipes/common/readiness.hpp"
#include "zookeeper/client/recipes/common/retrying.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::GroupView and zk::Resolver. It keeps a copy of a znode's children and their data. Every
// read sets a watch, and every event causes another read (T-09). Changes become visible only when a whole round of
// reads is complete.
class ChildrenView {
 public:
  static constexpr std::size_t children_max = 100'000;  // T-17
  static constexpr std::size_t reads_in_flight_max = 256;

  // `on_change` runs after the first load, after each change, and on a final error. It must not destroy this object.
  ChildrenView(Session& session, std::string path, Task on_change);

  [[nodiscard]] Readiness& readiness() { return readiness_; }
  [[nodiscard]] const std::map<std::string, std::string>& children() const { return shown_; }
  [[nodiscard]] std::optional<MonoTime> stale_since() const { return stale_since_; }

 private:
  void refresh();
  void list();
  void on_listed(const std::set<std::string>& names);
  void read_children();
  void read(const std::string& name);
  void finish_round();
  void on_state(const zk::StateChange& change);
  void on_error(const zk::Error& error);

  std::string path_;
  Task on_change_;
  Readiness readiness_;
  std::map<std::string, std::string> shown_;
  std::optional<MonoTime> stale_since_;

  // The work for the next round of reads.
  bool needs_sync_ = true;
  bool needs_list_ = true;
  std::set<std::string> changed_;

  // The round in progress.
  bool is_in_round_ = false;
  std::set<std::string> unread_;
  std::size_t in_flight_ = 0;
  // Pending changes to `shown_`, where nullopt means that the child was deleted.
  std::map<std::string, std::optional<std::string>> found_;
  std::set<std::string> watched_;  // Children with a data watch, or queued to get one.

  Scope life_;
  Retrying reads_;
};

}  // namespace quorate::client::recipes
