#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/zookeeper/society.hpp"

namespace quorate::sim {

// A client that changes the access rules, and reads and writes the znodes that they guard. Tenant 0 is the super user,
// and the others can change rules only while they are operators. Every reply must equal what the model decides at the
// reply's zxid, on whichever server the request ran.
class Tenant final : public ClientEnd {
 public:
  static constexpr unsigned count = 4;

  Tenant(const Society& society, unsigned number, Prng prng);

  void receive(ConnectionId connection, ByteView bytes) override;
  void hung_up(ConnectionId connection) override;
  void add_to(Report& report) const;

 private:
  struct Asked {
    std::int32_t xid = 0;
    wire::Opcode opcode{};
    std::string path;
  };

  void pulse();
  void connect();
  void change_rule();
  void use_znode();
  void ask(wire::Opcode opcode, const std::string& body, const std::string& path = {});
  void check_reply(ByteView payload);
  [[nodiscard]] tree::Status expected_of_read(const Asked& asked, Zxid zxid) const;

  const Society& society_;
  const unsigned number_;
  Prng prng_;
  ReplicaServer* server_ = nullptr;
  ConnectionId connection_{};
  SessionId session_{};
  std::string unread_;
  std::int32_t last_xid_ = 0;
  std::deque<Asked> unanswered_;
  std::uint64_t changes_ = 0;
  std::uint64_t early_changes_ = 0;
  std::uint64_t refusals_ = 0;
  std::uint64_t refused_logins_ = 0;
};

}  // namespace quorate::sim
