#include "zookeeper/subtree_blocking/history_pages.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <thread>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/runtime.hpp"

namespace quorate::subtree_blocking {
namespace {

using PageState = zk::ChangePage::State;

// Retries `call` after transient errors, so it must be idempotent.
template <class Call>
auto with_repeats(const Call& call) {
  constexpr int attempts_max = 5;
  constexpr std::chrono::milliseconds pause{200};
  auto result = call();
  for (int attempt = 1; attempt < attempts_max && !result && result.error().code != zk::Code::deadline_exceeded &&
                        (result.error().is_transient() || result.error().code == zk::Code::session_expired);
       ++attempt) {
    std::this_thread::sleep_for(pause);
    result = call();
  }
  return result;
}

}  // namespace

zk::Result<zk::ChangePage> HistoryPages::ask(zk::Client& client, const std::string& path,
                                             const zk::ChangeQuery& query) {
  zk::Result<zk::ChangePage> page = with_repeats([&] { return client.changes(path, query); });
  if (page && !cluster_id_.empty() && page->cluster_id != cluster_id_) {
    return zk::error(zk::Code::history_gap, "the servers belong to different clusters");
  }
  cluster_id_ = page ? page->cluster_id : cluster_id_;
  return page;
}

void HistoryPages::connect_to_others() {
  constexpr zk::Duration patience{2000};  // A short connect timeout, because a server may be down.
  others_.emplace();
  const zk::Options& own = client::Runtime::of(client_)->options();
  const std::string hosts = own.servers.substr(0, own.servers.find('/'));
  const std::vector<std::string_view> names = split_nonempty(hosts, ',');
  for (std::size_t at = 0; names.size() > 1 && at < names.size(); ++at) {
    zk::Options options = own;
    options.servers = std::string(names[at]) + own.servers.substr(hosts.size());
    options.session_id = 0;
    options.session_password.clear();
    options.follow_config = false;
    options.connect_timeout = std::min(options.connect_timeout, patience);
    options.renew_session = true;
    if (zk::Result<zk::Client> other = zk::Client::connect(options)) {
      others_->push_back(std::move(*other));
    }
  }
}

zk::Result<zk::ChangePage> HistoryPages::page(const std::string& path, const zk::ChangeQuery& query) {
  zk::Result<zk::ChangePage> best = ask(client_, path, query);
  const auto is_lacking = [&best] {
    return best ? best->state == PageState::not_kept : best.error().code == zk::Code::unimplemented;
  };
  if (is_lacking() && !others_) {
    connect_to_others();
  }
  for (std::size_t at = 0; is_lacking() && at < others_->size(); ++at) {
    zk::Client& other = (*others_)[at];
    if (!other.sync()) {
      continue;
    }
    zk::Result<zk::ChangePage> found = ask(other, path, query);
    if (found && (!best || found->state != PageState::not_kept ||
                  (query.backwards ? found->next > best->next : found->next < best->next))) {
      best = std::move(found);
    }
  }
  return best;
}

zk::Result<std::int64_t> HistoryPages::zxid_of(const zk::Moment& moment) {
  if (const zk::Result<void> synced = with_repeats([this] { return client_.sync(); }); !synced) {
    return std::unexpected(synced.error());
  }
  const zk::Result<zk::ChangePage> found =
      page("/", {.time_ms = moment.zxid ? zk::end_of_history : moment.time_ms, .max_bytes = 0});
  if (!found) {
    return std::unexpected(found.error());
  }
  if (found->state == PageState::not_kept) {
    return std::unexpected(gap_error_(*found));
  }
  const std::int64_t zxid = found->start.zxid - 1;
  if (moment.zxid.value_or(zxid) > zxid) {
    return not_reached(*moment.zxid, zxid);
  }
  return moment.zxid.value_or(zxid);
}

zk::Result<void> HistoryPages::read(const std::string& path, const zk::ChangeQuery& how, history::Range range,
                                    std::size_t bytes_max, history::NetChanges& into) {
  return with_last_gap(history::read_changes(source(), path, how, range, bytes_max, into));
}

history::PageSource HistoryPages::source() {
  return [this](const std::string& path, const zk::ChangeQuery& query) {
    zk::Result<zk::ChangePage> found = page(path, query);
    last_gap_ = found && found->state == PageState::not_kept ? std::optional(gap_error_(*found)) : std::nullopt;
    if (found && on_changes_) {
      on_changes_(found->changes.size());
    }
    return found;
  };
}

zk::Result<void> HistoryPages::with_last_gap(zk::Result<void> result) const {
  if (!result && result.error().code == zk::Code::history_gap && last_gap_) {
    return std::unexpected(*last_gap_);
  }
  return result;
}

std::unexpected<zk::Error> not_reached(std::int64_t zxid, std::int64_t newest) {
  return zk::error(zk::Code::bad_arguments,
                   "the cluster has not reached " + hex_id(zxid) + "; it is at " + hex_id(newest));
}

}  // namespace quorate::subtree_blocking
