#pragma once

// A client of the ZooKeeper protocol that makes one call at a time, and advances the simulation until it is answered.

#include <optional>
#include <string>

#include "simulation/sim/incidents/site.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::sim::incidents {

class Client {
 public:
  explicit Client(Site& site) : site_(site) {}

  // Opens or resumes the session. Returns false if it has expired, or the server does not answer.
  bool connect(Machine& machine);
  // Returns the zxid if the create was acknowledged.
  std::optional<std::int64_t> create(const std::string& path, tree::CreateMode mode);
  // Logs in as the super user, and returns the zxid if the change was acknowledged.
  std::optional<std::int64_t> change_access(const tree::AccessChange& change);
  [[nodiscard]] SessionId session() const { return credentials_.session; }

 private:
  std::optional<std::int64_t> ask(wire::Opcode opcode, const std::string& body);
  std::optional<std::string> call(const std::string& frame);

  Site& site_;
  Machine* machine_ = nullptr;
  std::uint64_t life_ = 0;
  replica::ConnectionRef connection_;
  Credentials credentials_;
  std::int32_t xid_ = 0;
};

}  // namespace quorate::sim::incidents
