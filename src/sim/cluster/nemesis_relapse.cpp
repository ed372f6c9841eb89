// A majority of the disks forgets what was committed (F-706), and the others meet one who has it still.

#include <algorithm>

#include "sim/cluster/nemesis.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t look_us = 20'000;
constexpr std::int64_t remembered_us_max = 2'500'000;  // No image is older.
constexpr std::int64_t patience_us = 10'000'000;
constexpr std::uint64_t spread = 40;  // Entries.

}  // namespace

// The last witness is cut off until the others have written nearly as much as they lost, or somewhat more: so their
// leader finds its log shorter than that one's, or longer, or has only a snapshot of that time.
bool Nemesis::relapse(Server& witness) {
  // Terms that are counted once more, with other entries, are for the digests of the whole replica to tell.
  const MonoTime since = around_.judges.reign(around_.judges.newest_reign()).since;
  const bool may_count_terms_twice = elapsed_us(since, around_.scheduler.now()) < remembered_us_max;
  if (!witness.is_serving() || around_.knobs.servers < 3 || may_count_terms_twice) {
    return false;
  }
  const std::uint64_t lost = raw(witness.core().commit_index()) + prng_.below(spread);
  around_.judges.expect_loss();
  has_relapsed_ = true;
  for (const auto& server : servers_) {
    if (server.get() != &witness) {
      down(*server, true, start_us);
      (void)server->goes_back();
      around_.network.cut(server->id(), witness.id());
      around_.network.cut(witness.id(), server->id());
    }
  }
  meet_again(witness, Index{lost - std::min(lost, spread / 2)}, after_us(around_.scheduler.now(), patience_us));
  return true;
}

void Nemesis::meet_again(Server& witness, Index until, MonoTime deadline) {
  const bool is_due = std::ranges::any_of(servers_, [&](const auto& server) {
    return server.get() != &witness && server->is_serving() && server->core().role() == raft::Role::leader &&
           server->core().log().last().index >= until;
  });
  if (!is_due && around_.scheduler.now() < deadline) {
    around_.scheduler.after(look_us, [this, &witness, until, deadline] { meet_again(witness, until, deadline); });
    return;
  }
  for (const auto& server : servers_) {
    if (server.get() != &witness) {
      around_.network.mend(server->id(), witness.id());
      around_.network.mend(witness.id(), server->id());
    }
  }
}

}  // namespace quorate::sim
