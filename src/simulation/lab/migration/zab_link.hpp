#pragma once

// Translates the lab's Zab into ZooKeeper's wire format. Each Zab transaction creates one znode. A ZabLink turns the
// messages from a Zab leader to an observer into the packets that the real migrate::Observer reads.

#include <optional>
#include <string>

#include "simulation/lab/migration/stage.hpp"
#include "support/base/generic/immovable.hpp"
#include "zookeeper/migrate/live/observer.hpp"

namespace quorate::lab::migration {

[[nodiscard]] std::string path_of(const zab::Transaction& transaction);
[[nodiscard]] wire::Stamp stamp_of(const zab::Transaction& transaction);
// Encodes a transaction without a digest, as ZooKeeper 3.5 does, so that the digest check cannot mask other bugs.
[[nodiscard]] std::string encode(const zab::Transaction& transaction);

class ZabLink;

// A network node that passes its packets on to a ZabLink. It serves one link at a time.
class LinkEnd final : public Node {
 public:
  using Node::Node;
  void on_payload(Id from, const Payload& payload) override;
  void describe(NodeState& /*state*/) const override {}

  ZabLink* link = nullptr;
};

// A link for LinkRequest::asks_position. It reads the position directly from the Zab leader, without messages.
class PositionLink final : public migrate::Link {
 public:
  explicit PositionLink(Stage& stage) : stage_(stage) {}
  migrate::LinkNews take() override;

 private:
  Stage& stage_;
};

class ZabLink final : public migrate::Link, private Immovable {
 public:
  // This timeout is longer than a Zab election takes, so a link can miss a change of leader.
  static constexpr Time silence_limit = ms(1500);

  ZabLink(Stage& stage, LinkEnd& end, const migrate::LinkRequest& request);
  ~ZabLink() override;

  migrate::LinkNews take() override;
  void receive(Id from, const zab::Packet& packet);

 private:
  void send(zab::Message message);
  // Appends the ZooKeeper packets that correspond to `message`, and sends the reply that the Zab leader expects.
  void translate(const zab::Message& message, std::string& packets);

  Stage& stage_;
  LinkEnd& end_;
  const migrate::LinkRequest request_;
  std::string answers_;  // The observer's replies. They are discarded, because translate() replies to Zab.
  migrate::Observer observer_;
  Id leader_ = 0;
  std::optional<std::uint64_t> process_;  // The leader's process. If unset, only a timeout detects its exit.
  zab::Channel channel_;
  Time heard_;
  bool has_sync_kind_ = false;  // DIFF or SNAP has been passed on.
  std::optional<Error> error_;
};

}  // namespace quorate::lab::migration
