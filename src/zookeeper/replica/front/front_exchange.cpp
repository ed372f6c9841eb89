#include "zookeeper/replica/front/front_exchange.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::replica {

FrontOutput FrontOutput::detach() {
  FrontOutput copy;
  copy.writes = std::exchange(writes, {});
  copy.touches = std::exchange(touches, {});
  copy.logins = std::exchange(logins, {});
  copy.barrier = std::exchange(barrier, std::nullopt);
  copy.words = std::exchange(words, {});
  copy.history_requests = std::exchange(history_requests, {});
  copy.wanted_leader = std::exchange(wanted_leader, std::nullopt);
  std::size_t bytes = 0;
  std::size_t identities = 0;
  for (const Submission& each : copy.writes) {
    bytes += each.request.size() + each.reads.size();
    identities += each.credentials.size();
    for (const tree::Identity& identity : each.credentials) {
      bytes += identity.scheme.size() + identity.id.size();
    }
  }
  // Reserve everything up front, so that the views stay valid. The extra byte gives empty views a non-null address.
  copy.bytes_.reserve(bytes + 1);
  copy.identities_.reserve(identities);
  const auto keep = [&copy](std::string_view view) {
    if (view.data() == nullptr) {
      return view;  // A null view must stay distinct from an empty one.
    }
    const std::size_t offset = copy.bytes_.size();
    copy.bytes_.insert(copy.bytes_.end(), view.begin(), view.end());
    return std::string_view(copy.bytes_.data() + offset, view.size());
  };
  for (Submission& each : copy.writes) {
    const std::size_t first = copy.identities_.size();
    for (const tree::Identity& identity : each.credentials) {
      copy.identities_.push_back({.scheme = keep(identity.scheme), .id = keep(identity.id)});
    }
    each.credentials = tree::CredentialsView(copy.identities_).subspan(first);
    each.request = keep(each.request);
    each.reads = keep(each.reads);
  }
  ensure(copy.bytes_.size() == bytes && copy.identities_.size() == identities, "the copies have the precomputed size");
  return copy;
}

void FrontNews::refuse(const Submission& write, Refusal refusal) {
  Submission& kept =
      refused.emplace_back(RefusedWrite{.write = write, .reads = std::string(write.reads), .refusal = refusal}).write;
  kept.request = {};
  kept.credentials = {};
}

void FrontNews::move_to(FrontNews& other) {
  std::ranges::move(refused, std::back_inserter(other.refused));
  std::ranges::move(barriers, std::back_inserter(other.barriers));
  refused.clear();
  barriers.clear();
}

}  // namespace quorate::replica
