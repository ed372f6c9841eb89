#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/incidents/client.hpp"

namespace quorate::sim::incidents {

// Returns the first zxid that `text` names at or after these words.
[[nodiscard]] std::optional<std::int64_t> zxid_after(std::string_view text, std::string_view words);

// Restrictions takes access away before an incident, in all four ways that rules can. Afterwards it finds out whether a
// recovery has given any of it back without saying so.
class Restrictions {
 public:
  // Returns whether the cluster has acknowledged one more restriction.
  bool add(Client& client, Prng& prng);
  // Gives a right that a later add() takes away, so that a fork can come between the two.
  bool grant_ahead(Client& client);
  // From now on, only a listed command counts as saying that a restriction is lost.
  void demand_commands() { needs_commands_ = true; }
  // From now on, a lost restriction is a failure even if the recovery reports it, because all must be kept.
  void demand_all() { needs_all_ = true; }
  // Notes the `quorate access` commands in the doctor's text.
  void note_commands(std::string_view text);
  // Runs the commands that were noted, and returns their number.
  std::size_t run_commands(Client& client);
  // Reads a command's report or the doctor's advice, and notes from which zxid on it says that rules are lost.
  void read(std::string_view text);
  // Describes a restriction that `tree` lacks although no text has said so, if there is one.
  [[nodiscard]] std::optional<std::string> find_silent_gain(const tree::Tree& tree) const;
  [[nodiscard]] std::size_t size() const { return all_.size(); }

 private:
  // From this zxid on, the user `name` may not read the path "/name".
  struct Restriction {
    std::string name;
    std::int64_t zxid = 0;
  };

  std::vector<Restriction> all_;
  std::vector<std::string> granted_;
  std::vector<std::string> commands_;
  bool needs_commands_ = false;
  bool needs_all_ = false;
  std::size_t attempts_ = 0;
  std::int64_t kept_through_ = INT64_MAX;
};

}  // namespace quorate::sim::incidents
