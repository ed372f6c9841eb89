#pragma once

#include <optional>
#include <quorate/client.hpp>
#include <string>
#include <unordered_set>
#include <utility>

#include "cli/znodes/load_plan.hpp"

namespace quorate::cli::znodes {

// Makes the writes of `quorate load`. Wherever it stops, the dump's data is only in znodes that have the dump's ACL, or
// that ACL and the grant from arrange_access().
class LoadWriter {
 public:
  LoadWriter(zk::Client& client, LoadPlan& plan, zk::AclEntry grant)
      : client_(client), plan_(plan), grant_(std::move(grant)) {}

  // After a failure it takes back the grants. It also deletes the znodes that it created with one, and those below
  // them, because the same user could not complete them in a second attempt. SIGINT, SIGTERM and SIGHUP end the process
  // only after that. Errors: those of the client.
  [[nodiscard]] zk::Result<void> run();

 private:
  [[nodiscard]] zk::Acl first_acl(const LoadStep& step) const;
  void write_all();
  template <class T, class Call>
  void write_each(const std::vector<LoadStep*>& steps, const Call& call);
  void raise_counters();
  void delete_granted_subtrees();
  zk::Result<void> take_back_grants();

  zk::Client& client_;
  LoadPlan& plan_;
  zk::AclEntry grant_;
  std::unordered_set<const LoadStep*> written_;  // Including those whose outcome is unknown.
  std::optional<zk::Error> failure_;             // The first.
};

}  // namespace quorate::cli::znodes
