#pragma once

#include <optional>
#include <string_view>

#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::tree {

// ChangeEffect says what one client would lose by a change of rules. It applies the change to a copy of only
// those rules that concern the client. Its arguments must outlive it.
class ChangeEffect {
 public:
  ChangeEffect(const AccessTable& rules, const AccessChange& change, CredentialsView credentials);

  // Returns the weakest right at `path` that the client would lose, if any.
  [[nodiscard]] std::optional<Right> loss_at(std::string_view path) const;
  // The same for the changed path. A revocation and the end of an operator's role count as a loss of reading.
  [[nodiscard]] std::optional<Right> loss() const;

 private:
  const AccessTable& before_;
  const AccessChange& change_;
  CredentialsView credentials_;
  AccessTable after_;
};

// Whether somebody who wrote one of these identities may have meant the other. That is so if their common names or user
// names are the same apart from the case, the host, the realm and one typing error, or if a subject is reordered.
[[nodiscard]] bool resembles(const Identity& one, const Identity& other);

}  // namespace quorate::tree
