#include "server/clients/handover.hpp"

#include <algorithm>
#include <iterator>

#include "base/ensure.hpp"

namespace quorate::server {

void Handover::take_from(replica::Front& front, const Wanted& wanted) {
  ensure(writes.empty(), "a handover is filled once");
  std::ranges::copy_if(front.submissions(), std::back_inserter(writes),
                       [&front](const replica::Submission& each) { return front.is_wanted(each); });
  own_views();
  front.clear_submissions();
  if (wanted.barrier) {
    barrier = front.take_barrier();
  }
  if (wanted.touches) {
    front.take_touches(touches);
  }
  front.take_admin_requests(admin_requests);
  history_requests = front.take_history_requests();
  wanted_leader = front.take_wanted_leader();
}

// Points the writes to copies of what they view.
void Handover::own_views() {
  std::size_t bytes = 0;
  std::size_t identities = 0;
  for (const replica::Submission& each : writes) {
    bytes += each.request.size() + each.reads.size();
    identities += each.credentials.size();
    for (const tree::Identity& identity : each.credentials) {
      bytes += identity.scheme.size() + identity.id.size();
    }
  }
  // Once, so that nothing moves any more.
  bytes_.reserve(bytes);
  identities_.reserve(identities);
  const auto keep = [this](std::string_view view) {
    if (view.data() == nullptr) {
      return view;  // Null is not empty.
    }
    const std::size_t offset = bytes_.size();
    bytes_.append(view);
    return std::string_view(bytes_).substr(offset);
  };
  for (replica::Submission& each : writes) {
    const std::size_t first = identities_.size();
    for (const tree::Identity& identity : each.credentials) {
      identities_.push_back({.scheme = keep(identity.scheme), .id = keep(identity.id)});
    }
    each.credentials = tree::CredentialsView(identities_).subspan(first);
    each.request = keep(each.request);
    each.reads = keep(each.reads);
  }
  ensure(bytes_.size() == bytes && identities_.size() == identities, "what was counted was copied");
}

}  // namespace quorate::server
