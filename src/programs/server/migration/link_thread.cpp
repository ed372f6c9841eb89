#include "programs/server/migration/link_thread.hpp"

#include <algorithm>
#include <atomic>
#include <exception>
#include <iterator>
#include <mutex>
#include <pthread.h>
#include <thread>
#include <utility>

#include "replicated_log/host/posix/true_random.hpp"
#include "support/base/generic/immovable.hpp"
#include "zookeeper/migrate/io/link_connection.hpp"
#include "zookeeper/migrate/live/source_copy.hpp"

namespace quorate::server {
namespace {

// Passes results from a link's two threads to the main loop. All three share ownership of it.
class LinkExchange : public std::enable_shared_from_this<LinkExchange> {
 public:
  LinkExchange(Inbox& inbox, bool has_353_ttls) : inbox_(&inbox), has_353_ttls_(has_353_ttls) {}

  // Runs `work` on a new thread. A lack of threads or memory only ends the link.
  template <class Work>
  void spawn(const char* name, Work work) {
    try {
      std::thread([self = shared_from_this(), name, work = std::move(work)] {
        (void)::pthread_setname_np(::pthread_self(), name);
        try {
          work();
        } catch (const std::exception& error) {
          self->fail({.code = ErrorCode::io, .message = std::string("the link has failed: ") + error.what()});
        }
      }).detach();
    } catch (const std::exception& error) {
      fail({.code = ErrorCode::io, .message = std::string("cannot start a thread for the link: ") + error.what()});
    }
  }

  void tell(migrate::LinkNews more) {
    const std::shared_ptr<migrate::SourceCopy> copy = more.synced ? more.synced->copy : nullptr;
    if (add(std::move(more)) && copy) {
      spawn("zk-snapshot", [this, copy] { build(*copy); });
    }
  }

  // Ends the link with an error, and discards the results that the main loop has not taken yet.
  void fail(Error error) {
    const std::lock_guard lock(mutex_);
    news_ = {.has_begun_snapshot = news_.has_begun_snapshot, .end = std::move(error)};
    is_building_ = false;
    is_ended_ = true;
    wake();
  }

  migrate::LinkNews take() {
    const std::lock_guard lock(mutex_);
    has_woken_ = false;
    return is_building_ ? migrate::LinkNews{.progress = news_.progress} : std::exchange(news_, {});
  }

  void close() {
    const std::lock_guard lock(mutex_);
    inbox_ = nullptr;
    is_ended_ = true;
  }
  [[nodiscard]] bool is_ended() const { return is_ended_; }

 private:
  bool add(migrate::LinkNews more) {
    const std::lock_guard lock(mutex_);
    if (is_ended_) {
      return false;
    }
    const bool is_news = more.heard || more.end || !more.leader.empty();
    news_.leader += more.leader;
    news_.has_begun_snapshot = news_.has_begun_snapshot || more.has_begun_snapshot;
    if (more.synced) {
      is_building_ = more.synced->copy != nullptr;
      news_.synced = std::move(more.synced);
    }
    std::ranges::move(more.transactions, std::back_inserter(news_.transactions));
    news_.bytes += more.bytes;
    news_.heard = more.heard ? more.heard : news_.heard;
    news_.progress = more.progress ? more.progress : news_.progress;
    news_.position = more.position ? more.position : news_.position;
    news_.end = std::move(more.end);
    if (news_.bytes > migrate::backlog_bytes_max) {
      news_.end = {.code = ErrorCode::busy,
                   .message = "the link was closed, because 256 MiB of transactions were waiting"};
    }
    is_ended_ = news_.end.has_value();
    if (is_news && !is_building_) {
      wake();
    }
    return true;
  }

  void build(migrate::SourceCopy& copy) {
    if (Result<void> built = copy.build({.secret = host::true_random(), .has_353_ttls = has_353_ttls_}); !built) {
      fail(std::move(built.error()));
      return;
    }
    const std::lock_guard lock(mutex_);
    is_building_ = false;
    wake();
  }

  void wake() {
    if (inbox_ != nullptr && !std::exchange(has_woken_, true)) {
      inbox_->waker().wake();
    }
  }

  std::mutex mutex_;
  Inbox* inbox_;  // Null once the link is closed.
  const bool has_353_ttls_;
  migrate::LinkNews news_;
  bool is_building_ = false;  // `news_` holds a snapshot whose tree is still being built.
  bool has_woken_ = false;
  std::atomic<bool> is_ended_{false};
};

migrate::QuorumAccess quorum_access(const MigrationConfig& config, std::size_t snapshot_bytes_max) {
  migrate::QuorumAccess access{.login = config.login,
                               .principals = config.principals,
                               .init_limit_ms = config.init_limit_ms,
                               .sync_limit_ms = config.sync_limit_ms,
                               .snapshot_bytes_max = snapshot_bytes_max};
  if (config.tls) {
    // Load on each use, because the certificates may have been renewed.
    access.tls = [tls = *config.tls] { return load_tls_context(tls); };
    access.verifies_host = config.tls->verifies_server_host;
  }
  return access;
}

class ThreadedLink final : public migrate::Link, private Immovable {
 public:
  ThreadedLink(const migrate::LinkRequest& request, const MigrationConfig& config, LinkLimits limits, Inbox& inbox)
      : exchange_(std::make_shared<LinkExchange>(inbox, limits.has_353_ttls)) {
    if (!config.trouble.empty()) {
      exchange_->fail({.code = ErrorCode::invalid, .message = config.trouble});
      return;
    }
    exchange_->spawn(
        "zk-link", [exchange = exchange_.get(), request, access = quorum_access(config, limits.snapshot_bytes_max)] {
          const auto tell = [exchange](migrate::LinkNews news) { exchange->tell(std::move(news)); };
          tell({.end = migrate::run_link(request, access, tell, [exchange] { return exchange->is_ended(); })});
        });
  }
  ~ThreadedLink() override { exchange_->close(); }

  migrate::LinkNews take() override { return exchange_->take(); }

 private:
  std::shared_ptr<LinkExchange> exchange_;
};

}  // namespace

migrate::LinkOpener link_opener(std::shared_ptr<const MigrationConfig> config, LinkLimits limits, Inbox& inbox) {
  return [config = std::move(config), limits, &inbox](const migrate::LinkRequest& request) {
    return std::make_unique<ThreadedLink>(request, *config, limits, inbox);
  };
}

}  // namespace quorate::server
