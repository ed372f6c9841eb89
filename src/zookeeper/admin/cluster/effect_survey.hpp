#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/sessions/session_logins.hpp"
#include "zookeeper/tree/access/change_effect.hpp"

namespace quorate::admin {

// EffectSurvey finds the clients of one server that a change of rules would shut out. It is passed from one
// client loop to the next.
class EffectSurvey {
 public:
  // `change` must be well-formed, and its views must outlive this object.
  EffectSurvey(const tree::Tree& tree, const tree::AccessChange& change) : tree_(tree), change_(change) {}

  // The tree and the front's watches must not change during the call.
  void visit(replica::Front& front);
  [[nodiscard]] EffectReport finish(const replica::SessionLogins& logins);

 private:
  [[nodiscard]] std::string find_use(const tree::ChangeEffect& effect, const tree::WatchTable& watches,
                                     const replica::ConnectionInfo& client);

  const tree::Tree& tree_;
  const tree::AccessChange change_;
  std::map<std::pair<std::string, std::string>, AffectedClients> clients_;  // By identities and address.
  std::size_t paths_left_ = 200'000;  // This bounds the time for which the survey holds up the client loops.
  EffectReport report_;
};

// Returns the answer to a getAccess that asks for the effect of `change`. `level` is the cluster's feature level.
[[nodiscard]] std::string effect_json(const Survey& survey, const tree::AccessTable& rules,
                                      const tree::AccessChange& change, std::uint32_t level);

}  // namespace quorate::admin
