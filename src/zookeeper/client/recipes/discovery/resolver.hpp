#pragma once

#include <cstddef>
#include <quorate/registry.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/client/recipes/common/children_view.hpp"

namespace quorate::client::recipes {

// The state machine behind zk::Resolver. It tracks the live instances of a service and offers three ways to choose one.
// Each fails with no_node if there is no instance.
class Resolver {
 public:
  // `on_change` follows the same rules as in ChildrenView.
  Resolver(Session& session, std::string path, Task on_change);

  [[nodiscard]] Readiness& readiness() { return view_.readiness(); }
  [[nodiscard]] std::optional<MonoTime> stale_since() const { return view_.stale_since(); }
  [[nodiscard]] const std::vector<zk::ServiceInstance>& instances() const { return instances_; }

  [[nodiscard]] zk::Result<zk::ServiceInstance> round_robin();
  [[nodiscard]] zk::Result<zk::ServiceInstance> random();
  // Uses rendezvous hashing, which chooses the instance with the highest hash of key and address.
  [[nodiscard]] zk::Result<zk::ServiceInstance> for_key(std::string_view key) const;

 private:
  void decode();
  [[nodiscard]] zk::Result<zk::ServiceInstance> choose(std::uint64_t number) const;

  Session& session_;
  std::string path_;
  Task on_change_;
  std::vector<zk::ServiceInstance> instances_;
  std::uint64_t turn_;  // Starts at random, so that new clients do not all begin with the same instance.
  ChildrenView view_;
};

}  // namespace quorate::client::recipes
