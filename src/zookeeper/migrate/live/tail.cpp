#include "zookeeper/migrate/live/tail.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "support/base/text.hpp"

namespace quorate::migrate {
namespace {

using TransactionsByZxid = std::map<std::int64_t, ByteView>;

// Adds the transactions after `zxid` to `into`. Those from before `epoch` are skipped, because a server that never
// joined `epoch` may still hold proposals that the new leader discarded.
Result<void> collect_tail(ByteView tail, std::uint32_t epoch, std::int64_t zxid, TransactionsByZxid& into) {
  for (wire::Reader reader(tail); reader.remaining() > 0;) {
    const ByteView transaction = reader.read_buffer();
    const std::optional<wire::TransactionHeader> header = wire::decode_transaction_header(transaction);
    if (!header || !wire::decode_transaction_body(*header, transaction.substr(wire::TransactionHeader::bytes))) {
      return failure(ErrorCode::refused, "has a transaction that cannot be decoded");
    }
    const std::int64_t logged = header->stamp.zxid;
    if (wire::epoch_of(logged) > epoch) {
      return failure(ErrorCode::refused, fmt::format("has transaction {} of a later epoch", hex_id(logged)));
    }
    if (logged <= zxid || wire::epoch_of(logged) < epoch) {
      continue;
    }
    if (header->type == wire::TransactionType::reconfig) {
      return failure(ErrorCode::refused, "has a reconfig that the copy lacks, so the voters may have changed");
    }
    // Two servers must have the same transaction at a zxid. Compare only the headers, because a follower may have
    // re-serialized the body, with or without its digest.
    const ByteView known = into.try_emplace(logged, transaction).first->second;
    if (!known.starts_with(transaction.substr(0, wire::TransactionHeader::bytes))) {
      return failure(ErrorCode::refused, fmt::format("has another transaction at {}", hex_id(logged)));
    }
  }
  return {};
}

}  // namespace

Result<Tail> merge_tails(const std::map<std::uint64_t, const Remains*>& servers, std::uint32_t epoch,
                         std::int64_t zxid) {
  Tail tail{.transactions = {}, .highest_epoch = epoch};
  TransactionsByZxid logged;
  // The highest zxid of any server's snapshot. The merged logs must reach it. They may fall short, because a follower
  // does not log the transactions in a snapshot that it receives.
  std::int64_t shown = 0;
  for (const auto& [id, remains] : servers) {
    if (remains->current_epoch > epoch) {
      return failure(ErrorCode::refused, fmt::format("server {} is in epoch {}, and the copy in epoch {}: ZooKeeper "
                                                     "has elected a new leader",
                                                     id, remains->current_epoch, epoch));
    }
    if (const Result<void> collected = collect_tail(remains->tail, epoch, zxid, logged); !collected) {
      return failure(ErrorCode::refused, fmt::format("the log of server {} {}", id, collected.error().message));
    }
    tail.highest_epoch = std::max(tail.highest_epoch, std::min(remains->accepted_epoch, wire::last_usable_epoch));
    shown = std::max(shown, remains->snapshot_zxid);
  }
  std::int64_t last = std::max(zxid, wire::start_of_epoch(epoch));
  for (const auto& [next, transaction] : logged) {
    if (next != last + 1) {
      break;
    }
    tail.transactions.push_back(transaction);
    last = next;
  }
  if (tail.transactions.size() < logged.size() || shown > last) {
    return failure(ErrorCode::refused, fmt::format("no stopped server has logged transaction {}", hex_id(last + 1)));
  }
  return tail;
}

}  // namespace quorate::migrate
