#include "programs/server/peers/peer_tickets.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <fmt/format.h>
#include <mutex>
#include <pthread.h>
#include <system_error>
#include <thread>

#include "programs/server/process/logging.hpp"

namespace quorate::server {

// The ticket for one host, and the thread that renews it. The thread never holds the mutex while it waits for the KDC.
class PeerTickets::Keeper : public std::enable_shared_from_this<Keeper> {
 public:
  Keeper(auth::QuorumPrincipals principals, std::string host)
      : principals_(std::move(principals)), host_(std::move(host)) {}

  // Starts the thread, unless it runs already.
  void start() {
    const std::scoped_lock lock(mutex_);
    if (is_running_) {
      return;
    }
    try {
      std::thread([self = shared_from_this()] { self->run(); }).detach();
      is_running_ = true;
    } catch (const std::system_error& error) {
      trouble_ = fmt::format("cannot start a thread to get a Kerberos ticket: {}", error.what());
    }
  }

  void stop() {
    const std::scoped_lock lock(mutex_);
    is_stopped_ = true;
    changed_.notify_one();
  }

  void replace() {
    const std::scoped_lock lock(mutex_);
    is_replacement_wanted_ = true;
    changed_.notify_one();
  }

  std::optional<Result<auth::ServiceTicket>> ticket() {
    const std::scoped_lock lock(mutex_);
    const Clock::time_point now = Clock::now();
    if (now < expiry_) {
      return ticket_;
    }
    if (trouble_.empty() && now < created_ + first_wait) {
      return std::nullopt;
    }
    return failure(ErrorCode::io,
                   trouble_.empty() ? "the KDC has not answered the request for a Kerberos ticket" : trouble_);
  }

  std::optional<admin::TicketReport> trouble() {
    const std::scoped_lock lock(mutex_);
    const Clock::time_point now = Clock::now();
    if (!ticket_.cache || (trouble_.empty() && now < expiry_)) {
      return std::nullopt;
    }
    const auto left = std::chrono::ceil<std::chrono::seconds>(std::max(expiry_, now) - now);
    return admin::TicketReport{.host = host_,
                               .seconds_left = static_cast<std::uint64_t>(left.count()),
                               .trouble = trouble_.empty() ? "the KDC does not answer" : trouble_};
  }

  std::string name() {
    const std::scoped_lock lock(mutex_);
    return name_;
  }

 private:
  using Clock = std::chrono::steady_clock;

  // This is shorter than a handshake's timeout, so that the log blames the KDC and not the other server.
  static constexpr std::chrono::seconds first_wait{2};
  // The pause after a request doubles while the KDC or the other server keeps refusing.
  static constexpr std::chrono::seconds pause_min{1};
  static constexpr std::chrono::seconds pause_max{30};

  void run() {
    (void)::pthread_setname_np(::pthread_self(), "kerberos-ticket");
    while (take_and_wait(fetch())) {
    }
  }

  Result<auth::ServiceTicket> fetch() {
    const Result<std::string> found = principals_.name_of(host_);
    if (!found) {
      return std::unexpected(found.error());
    }
    {
      const std::scoped_lock lock(mutex_);
      name_ = *found;
    }
    return auth::fetch_service_ticket(principals_.learner, principals_.service_at(*found));
  }

  // Publishes the KDC's answer, and waits until the next request is due. Returns false if the thread is to end.
  bool take_and_wait(const Result<auth::ServiceTicket>& fetched) {
    std::unique_lock lock(mutex_);
    if (is_stopped_) {
      return false;
    }
    const Clock::time_point now = Clock::now();
    report(fetched, now);
    if (fetched) {
      ticket_ = *fetched;
      expiry_ = now + fetched->lifetime;
      is_replacement_wanted_ = false;
    } else if (fetched.error().code == ErrorCode::io) {
      pause_ = pause_min;
    }
    changed_.wait_for(lock, pause_, [this] { return is_stopped_; });
    pause_ = std::min(2 * pause_, pause_max);
    const auto is_called = [this] { return is_stopped_ || is_replacement_wanted_; };
    if (fetched && !changed_.wait_until(lock, now + (expiry_ - now) / 2, is_called)) {
      pause_ = pause_min;
    }
    // A host whose principal is gone has probably left the cluster. If it has not, the next call starts a new thread.
    is_running_ = !is_stopped_ && (fetched || fetched.error().code != ErrorCode::not_found);
    return is_running_;
  }

  // Nothing else shows that a renewal fails while the links are up.
  void report(const Result<auth::ServiceTicket>& fetched, Clock::time_point now) {
    const std::string before = std::exchange(trouble_, fetched ? "" : fetched.error().message);
    if (fetched) {
      log_at(ticket_.cache && before.empty() ? LogLevel::debug : LogLevel::info,
             fmt::format("got a Kerberos ticket for {}, which is valid for {} s", fetched->service,
                         fetched->lifetime.count()));
    } else if (ticket_.cache && trouble_ != before) {
      const auto left = std::chrono::floor<std::chrono::seconds>(std::max(expiry_, now) - now);
      log_warning(
          fmt::format("cannot renew the Kerberos ticket for {}, which new connections can use for {} s more: {}",
                      ticket_.service, left.count(), trouble_));
    }
  }

  const auth::QuorumPrincipals principals_;
  const std::string host_;
  const Clock::time_point created_ = Clock::now();
  std::mutex mutex_;  // Guards the members below.
  std::condition_variable changed_;
  std::string name_;
  auth::ServiceTicket ticket_;
  Clock::time_point expiry_;
  std::string trouble_;  // Why the latest request failed, if it did.
  std::chrono::seconds pause_ = pause_min;
  bool is_running_ = false;
  bool is_stopped_ = false;
  bool is_replacement_wanted_ = false;
};

PeerTickets::~PeerTickets() {
  for (const auto& [host, entry] : hosts_) {
    entry.keeper->stop();
  }
}

PeerTickets::Keeper& PeerTickets::keeper_of(const std::string& host) {
  if (hosts_.size() == hosts_max && !hosts_.contains(host)) {
    const auto oldest = std::ranges::min_element(hosts_, {}, [](const auto& each) { return each.second.last_use; });
    oldest->second.keeper->stop();
    hosts_.erase(oldest);
  }
  Entry& entry = hosts_[host];
  if (!entry.keeper) {
    entry.keeper = std::make_shared<Keeper>(principals_, host);
  }
  entry.last_use = ++uses_;
  entry.keeper->start();
  return *entry.keeper;
}

std::optional<Result<auth::ServiceTicket>> PeerTickets::ticket_for(const std::string& host) {
  return keeper_of(host).ticket();
}

void PeerTickets::replace(const std::string& host) {
  keeper_of(host).replace();
}

std::string PeerTickets::name_of(const std::string& host) {
  return principals_.canonicalizes_hosts ? keeper_of(host).name() : host;
}

std::optional<admin::TicketReport> PeerTickets::trouble_with(const std::string& host) const {
  const auto found = hosts_.find(host);
  return found == hosts_.end() ? std::nullopt : found->second.keeper->trouble();
}

}  // namespace quorate::server
