#include "replicated_log/node/members/restart_check.hpp"

#include <algorithm>
#include <array>

namespace quorate::node {

namespace {

// One message does not prove that the known process is alive: it may have been sent before the process died, or have
// waited while this server was paused. So the process must answer several pings over a minimum time.
constexpr std::int64_t proof_ms_min = 2000;
constexpr std::int64_t proof_election_timeouts = 2;
constexpr unsigned proof_answers = 4;
// How long to wait for the known process to answer a ping, if a new process has bound the same address.
constexpr std::int64_t same_address_wait_ms = 300;

}  // namespace

formats::Verdict RestartCheck::judge(std::uint64_t start, const formats::Origin& origin, const Incumbent& incumbent,
                                     std::int64_t election_ms, MonoTime now) {
  // the original of a moved directory is not in doubt, but lacks all that the member has promised since the
  // move.
  if (origin.birth != 0 && origin.birth < incumbent.birth && !origin.is_copy && !origin.has_had_leader) {
    return incumbent.is_dispensable ? formats::Verdict::copy : formats::Verdict::superseded;
  }
  // A start counter is durable before it is sent, so a directory with a lower one is outdated. It is never admitted
  // (judge_identity), and would wait for ever unless it is told to resync.
  if (start < incumbent.start && !origin.has_had_leader && incumbent.is_dispensable) {
    return formats::Verdict::copy;
  }
  if (start <= incumbent.start) {
    return formats::Verdict::welcome;  // Another connection of a process that was admitted.
  }
  const bool are_addresses_known = origin.address != 0 && incumbent.address != 0;
  // Each of three signs has a harmless cause: the files were moved to another disk, the volume was moved to another
  // host, or a crash has torn the last write. So it takes two of them to refuse a directory.
  const bool is_elsewhere = are_addresses_known && origin.address != incumbent.address;
  // A leader that is killed may not have flushed its last committed entries, so at home only acknowledgements count.
  const bool lacks_entries =
      !origin.has_had_leader && origin.last_index < (is_elsewhere ? incumbent.held : incumbent.acknowledged);
  if (std::ranges::count(std::array{origin.is_copy, is_elsewhere, lacks_entries}, true) >= 2 &&
      incumbent.is_dispensable) {
    return formats::Verdict::copy;
  }
  if (!incumbent.heard) {
    return formats::Verdict::welcome;
  }
  if (start != start_) {
    start_ = start;
    since_ = pinged_ = now;
    answers_ = 0;
  }
  if (*incumbent.heard > pinged_) {
    pinged_ = now;
    ++answers_;
  }
  const std::int64_t proof_ms = std::max(proof_ms_min, proof_election_timeouts * election_ms);
  if (answers_ >= proof_answers && *incumbent.heard >= after_ms(since_, proof_ms)) {
    return formats::Verdict::copy;
  }
  // Two processes cannot bind the same address. So if the newcomer has bound the incumbent's address, a short silence
  // proves the incumbent dead. Any other newcomer waits until the links time out.
  const bool is_in_its_place =
      are_addresses_known && origin.address == incumbent.address && origin.is_bound && !origin.is_copy;
  return is_in_its_place && now >= after_ms(pinged_, same_address_wait_ms) ? formats::Verdict::welcome
                                                                           : formats::Verdict::contested;
}

}  // namespace quorate::node
