#include "zookeeper/subtree_blocking/history_pages.hpp"

#include <algorithm>
#include <chrono>
#include <set>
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

// The client's present server is included, because the client may move, and a name may resolve to any server.
void HistoryPages::connect_to_others() {
  constexpr zk::Duration patience{2000};  // A short connect timeout, because a server may be down.
  others_.emplace();
  const zk::Options& own = client::Runtime::of(client_)->options();
  const zk::Result<zk::Data> config = client_.get_config();
  const std::string lines = config ? config->bytes : "";
  const auto is_member = [](std::string_view line) { return line.starts_with("server."); };
  const auto listed = static_cast<std::size_t>(std::ranges::count_if(split(lines, '\n'), is_member));
  members_ = config ? std::max<std::size_t>(listed, 1) : 0;  // A standalone server has no line.
  if (members_ == 1) {
    return;
  }
  std::vector<std::string> names = client_.statistics().hosts;
  if (search_ != nullptr) {
    names.insert_range(names.begin(), search_(own, lines));
  }
  std::set<std::string> tried;
  std::set<std::uint64_t> servers;  // The high byte of a session's id is that of its server.
  for (const std::string& name : names) {
    if (!tried.insert(name).second || (members_ > 0 && servers.size() == members_)) {
      continue;
    }
    zk::Options options = own;
    options.servers = name + own.servers.substr(std::min(own.servers.find('/'), own.servers.size()));
    options.session_id = 0;
    options.session_password.clear();
    options.follow_config = false;
    options.connect_timeout = std::min(options.connect_timeout, patience);
    options.renew_session = true;
    zk::Result<zk::Client> other = zk::Client::connect(options);
    if (other && (servers.insert(static_cast<std::uint64_t>(other->session_id()) >> 56U).second || members_ == 0)) {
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
  answers_ = 0;
  for (std::size_t at = 0; is_lacking() && at < others_->size(); ++at) {
    zk::Client& other = (*others_)[at];
    if (!other.sync()) {
      continue;
    }
    zk::Result<zk::ChangePage> found = ask(other, path, query);
    answers_ += found || found.error().code == zk::Code::unimplemented ? 1U : 0U;
    if (found && (!best || found->state != PageState::not_kept ||
                  (query.backwards ? found->next > best->next : found->next < best->next))) {
      best = std::move(found);
    }
  }
  return best;
}

std::string HistoryPages::unasked() const {
  const std::size_t answers = std::max<std::size_t>(answers_, 1);  // The client's own server has always answered.
  if (members_ == 0) {
    return ", but it is not known whether all members were asked";
  }
  return answers >= members_ ? ""
                             : ", but " + std::to_string(members_ - answers) + " of the " + std::to_string(members_) +
                                   " members could not be asked";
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
    return std::unexpected(gap_error_(*found, unasked()));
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
    last_gap_ =
        found && found->state == PageState::not_kept ? std::optional(gap_error_(*found, unasked())) : std::nullopt;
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
