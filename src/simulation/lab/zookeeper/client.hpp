#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "simulation/lab/zookeeper/messages.hpp"

namespace quorate::lab::zookeeper {

// A client with its session, and ZooKeeper's lock recipe: create an ephemeral sequential znode, and watch the one
// before it until there is none. A write request makes it take the lock and increment the resource's counter.
class Client final : public TypedNode<Message> {
 public:
  Client(World& world, Id id, const Options& options) : TypedNode(world, id), options_(options) {}

  void start() override { connect(); }
  void on_request(const Request& request) override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void describe(NodeState& state) const override;

  // Sends a request to the ensemble. Without a connection it is dropped.
  void ask(Message message);
  [[nodiscard]] bool is_connected() const { return is_connected_; }
  [[nodiscard]] std::uint64_t session() const { return session_; }
  [[nodiscard]] bool is_idle() const { return stage_ == Stage::idle; }
  // Returns whether the client believes that it holds the lock.
  [[nodiscard]] bool is_holder() const { return stage_ >= Stage::reading; }

 private:
  enum class Stage : std::uint8_t { idle, releasing, waiting, reading, working, writing };

  void connect();
  void on_frame(const Message& message, const Frame& frame);
  void on_expired();
  void on_reply(const Frame& answer);
  void on_children(const std::vector<Child>& children);
  void on_access(const Message& message, const Access& access);
  void resume_recipe();
  void acquire();
  void call_resource();
  void release(bool is_ok, std::string_view result);
  // The client recognises its own znode by this prefix, even if the reply to its create was lost.
  [[nodiscard]] std::string own_prefix() const { return fmt::format("{}{}{}-", lock_prefix, name(), session_); }

  const Options& options_;
  Connection connection_;
  bool is_connected_ = false;
  std::uint64_t session_ = 0;
  Stage stage_ = Stage::idle;
  std::uint64_t request_ = 0;
  Child own_;  // Its znode below the lock, if it knows of one. The czxid is its fencing token.
  std::uint64_t counter_ = 0;
  std::string last_read_;
  std::set<std::string> watched_;  // The watched paths, except those of the lock recipe.
};

}  // namespace quorate::lab::zookeeper
