#include "simulation/sim/incidents/restrictions.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::sim::incidents {

std::optional<std::int64_t> zxid_after(std::string_view text, std::string_view words) {
  constexpr std::string_view key = "zxid 0x";
  const std::size_t at = text.find(key, text.find(words));
  std::int64_t zxid = 0;
  if (at == std::string_view::npos) {
    return std::nullopt;
  }
  std::from_chars(text.data() + at + key.size(), text.data() + text.size(), zxid, 16);
  return zxid;
}

bool Restrictions::grant_ahead(Client& client) {
  const std::string& name = granted_.emplace_back(fmt::format("team{}", ++attempts_));
  const std::string path = "/" + name;
  const tree::AccessRule grant{
      .kind = tree::AccessRule::Kind::writes, .identity = {.scheme = "sasl", .id = name}, .target = path};
  return client.change_access({grant}).has_value();
}

bool Restrictions::add(Client& client, Prng& prng) {
  using enum tree::AccessRule::Kind;
  const bool is_granted = (needs_commands_ || needs_all_) && !granted_.empty() && prng.chance(1, 2);
  const std::string name = is_granted ? granted_.back() : fmt::format("team{}", ++attempts_);
  granted_.resize(granted_.size() - (is_granted ? 1 : 0));
  const std::string path = "/" + name;
  const tree::Identity user{.scheme = "sasl", .id = name};
  const tree::AccessRule closing{.kind = closed, .target = path};
  const tree::AccessRule grant{.kind = writes, .identity = user, .target = path};
  const tree::AccessRule role{.kind = operates, .identity = user};
  const std::vector<std::vector<tree::AccessChange>> ways{{{closing}},
                                                          {{{.kind = revoked, .identity = user}}},
                                                          {{grant}, {grant, true}},
                                                          {{role}, {closing}, {role, true}}};
  std::optional<std::int64_t> zxid = 0;
  for (const tree::AccessChange& change :
       is_granted ? std::vector<tree::AccessChange>{{grant, true}} : ways[prng.below(ways.size())]) {
    zxid = client.change_access(change);
    if (!zxid) {
      return false;
    }
  }
  all_.push_back({.name = name, .zxid = *zxid});
  return true;
}

void Restrictions::read(std::string_view text) {
  const bool is_advice = text.contains("including changes of access rules");
  const auto zxid = zxid_after(text, is_advice ? "any write after entry" : "Changes after");
  if (zxid && !needs_commands_) {
    kept_through_ = std::min(kept_through_, *zxid);
  }
}

void Restrictions::note_commands(std::string_view text) {
  for (const std::string_view line : split(text, '\n')) {
    if (needs_commands_ && trimmed(line).starts_with("quorate access ")) {
      commands_.emplace_back(trimmed(line));
    }
  }
}

// No way of add() leaves a grant or an operator behind, so a command that gives access is left unrun.
std::size_t Restrictions::run_commands(Client& client) {
  using enum tree::AccessRule::Kind;
  for (const std::string& command : commands_) {
    const std::vector<std::string_view> words = split(command, ' ');
    const tree::Identity user = tree::parse_identity(words.at(3));
    if (words[2] == "revoke") {
      client.change_access({{.kind = revoked, .identity = user}});
    } else if (words[2] == "close") {
      client.change_access({{.kind = closed, .target = words[3]}});
    } else if (words[2] == "remove") {
      client.change_access({{.kind = reads, .identity = user, .target = words.at(4)}, true});
    }
  }
  return std::exchange(commands_, {}).size();
}

std::optional<std::string> Restrictions::find_silent_gain(const tree::Tree& tree) const {
  for (const auto& [name, zxid] : all_) {
    const tree::Identity user{.scheme = "sasl", .id = name};
    if ((needs_all_ || zxid <= kept_through_) && tree.permits({&user, 1}, "/" + name, tree::Right::read)) {
      return fmt::format("{} has regained the access that it lost at zxid {:#x}, {}", name, zxid,
                         needs_all_ ? "although a restored server knew (A-308)" : "and no command has said so");
    }
  }
  return std::nullopt;
}

}  // namespace quorate::sim::incidents
