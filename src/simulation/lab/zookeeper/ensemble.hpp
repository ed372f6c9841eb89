#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "simulation/lab/zookeeper/messages.hpp"

namespace quorate::lab::zookeeper {

struct Znode {
  std::string data;
  std::uint64_t owner = 0;  // The session of an ephemeral znode.
  std::uint64_t czxid = 0;
};

// The ensemble's replicated state, which survives a crash.
struct Database {
  std::map<std::string, Znode, std::less<>> znodes{{"/lock", Znode{}}};
  std::map<std::uint64_t, Id> sessions;  // Maps each session to its client.
  std::uint64_t last_session = 0;
  std::uint64_t last_sequence = 0;
  std::uint64_t zxid = 0;
};

// The service. It ends a session that has been silent for its timeout, and deletes that session's ephemeral znodes.
// Watches belong to a connection, and fire once.
class Ensemble final : public TypedNode<Message> {
 public:
  Ensemble(World& world, const Options& options, Database& database)
      : TypedNode(world, ensemble_id), options_(options), database_(database) {}

  void start() override;
  void on_message(Id from, const Message& message) override;
  void on_timer(std::string_view name, std::uint64_t session) override;
  void describe(NodeState& state) const override;

  // Returns the largest number of clients that were woken by deleting one lock znode.
  [[nodiscard]] std::size_t largest_herd() const { return largest_herd_; }

 private:
  struct Peer {
    Connection connection;
    std::uint64_t session = 0;
    std::set<std::string> watches;
  };

  void connect(Id client, const Connect& request);
  [[nodiscard]] Frame serve(Id client, const Message& message, Frame reply);
  [[nodiscard]] Frame create(Id client, Frame reply);
  void remove(const std::string& path);
  std::size_t fire_watches(const std::string& path, std::string_view what);
  void tell(Id client, Message message);

  const Options& options_;
  Database& database_;
  std::map<Id, Peer> peers_;
  std::size_t largest_herd_ = 0;
};

}  // namespace quorate::lab::zookeeper
