#include "zookeeper/migrate/live/follower.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>

#include "support/base/text.hpp"
#include "zookeeper/migrate/live/source_copy.hpp"
#include "zookeeper/replica/writes/migration_proposer.hpp"
#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {
namespace {

using Step = wire::MigrationStep;
using wire::MigrationPhase;

// The size of one log entry's payload, chosen so that a replica applies it in a few milliseconds.
constexpr std::size_t payload_bytes = 256U << 10;

std::int64_t zxid_in(ByteView transaction) {
  return wire::decode_transaction_header(transaction)->stamp.zxid;
}

}  // namespace

bool add_to_payload(std::string& payload, ByteView transaction) {
  const bool fits = payload.empty() || payload.size() + transaction.size() <= payload_bytes;
  if (fits) {
    wire::Writer(payload).write_buffer(transaction);
  }
  return fits;
}

// Observer ids are fixed rather than random, because ZooKeeper keeps metrics for every id that it has ever seen.
LinkRequest link_request(const FollowSettings& settings, const wire::MigrationState& state, std::uint64_t number) {
  constexpr std::uint64_t first_id = 1'000'000;
  constexpr std::uint64_t id_step = 10;
  const Ensemble known = parse_ensemble(state.ensemble).value_or(Ensemble{});
  LinkRequest request{.observer_id = first_id + number};
  while (known.find(request.observer_id) != nullptr || settings.ensemble.find(request.observer_id) != nullptr) {
    request.observer_id += id_step;
  }
  for (const Ensemble* ensemble : {&settings.ensemble, &known}) {
    for (const formats::ServerLine& line : ensemble->servers) {
      for (const formats::ServerAddress& address : line.addresses) {
        // ZooKeeper's leader may list itself with a wildcard address. Dialing that would reach our own machine.
        const bool is_usable = !line.observer && (ensemble != &known || !formats::is_wildcard(address.host));
        if (is_usable && std::ranges::count(request.addresses, address) == 0) {
          request.addresses.push_back(address);
        }
      }
    }
  }
  return request;
}

bool Follower::turn(MonoTime now) {
  constexpr int steps_a_turn = 4;
  if (link_) {
    take_news(now);
  }
  watch_delay(now);
  if (!replica_.migration().fault.empty() && !wants_snapshot_ && replica_.migration_steps().has_applied_own()) {
    drop();
    return false;
  }
  if (exceeds_memory() && !wants_snapshot_) {
    drop();
    is_stopped_ = true;
    trouble_ = "the copy exceeds treeMemoryLimitInMb; add memory or raise the limit, and restart the servers";
  }
  is_settled_ = is_settled_ || (synced_ && !synced_->copy && replica_.migration_steps().has_applied_own());
  int steps = 0;
  while (steps < steps_a_turn && replica_.migration_steps().has_room() && propose_next()) {
    ++steps;
  }
  update_lag();
  if (!link_) {
    open_if_due(now);
  }
  return steps > 0;
}

bool Follower::exceeds_memory() const {
  return settings_.tree_bytes_max > 0 && replica_.tree().live_bytes() > settings_.tree_bytes_max;
}

void Follower::open_if_due(MonoTime now) {
  const wire::MigrationState& state = replica_.migration();
  const bool is_drained = queue_.empty() && !(synced_ && synced_->copy) && replica_.migration_steps().has_applied_own();
  if (!is_drained || is_stopped_ || now < retry_at_ || state.phase == MigrationPhase::switching) {
    return;
  }
  LinkRequest request = link_request(settings_, state, 0);
  for (const formats::ServerLine& line : noted_.servers) {
    if (!line.observer && std::ranges::count(request.addresses, line.addresses.front()) == 0) {
      request.addresses.push_back(line.addresses.front());
    }
  }
  request.last_zxid = state.phase == MigrationPhase::following && !wants_snapshot_ ? state.zxid : 0;
  proposed_ = state.zxid;
  synced_.reset();
  gauge_.restart(now);
  was_disconnected_ = false;
  link_ = open_(request);
}

// Returns ZooKeeper's servers. Wildcard addresses are replaced by real ones from the settings or the sealers, if known.
Ensemble Follower::addresses() const {
  Ensemble all = parse_ensemble(replica_.migration().ensemble).value_or(settings_.ensemble);
  for (const Ensemble* other : {&settings_.ensemble, &noted_}) {
    for (const formats::ServerLine& line : other->servers) {
      const auto known = std::ranges::find(all.servers, line.id, &formats::ServerLine::id);
      if (known != all.servers.end() && !has_address(*known)) {
        known->addresses = line.addresses;
      }
    }
  }
  return all;
}

void Follower::note_addresses(const Ensemble& other) {
  for (const formats::ServerLine& line : addresses().servers) {
    if (const formats::ServerLine* given = other.find(line.id);
        !has_address(line) && given != nullptr && has_address(*given)) {
      noted_.servers.push_back(*given);
    }
  }
}

std::string Follower::address_advice() const {
  std::string ids;
  for (const formats::ServerLine& line : addresses().servers) {
    if (!line.observer && !has_address(line)) {
      append_item(ids, std::to_string(line.id));
    }
  }
  return ids.empty() ? ""
                     : fmt::format(
                           "; or its leader is server {}, whose line has a wildcard in place of an address: "
                           "put the real one into the file of migration.source, or start a sealer beside "
                           "another server",
                           ids);
}

void Follower::note_log(const LogPosition& position, MonoTime now) {
  // Ignores a server from an older epoch, because it may have logged transactions that the current leader discarded.
  if (link_ && (!synced_ || wire::epoch_of(position.zxid) >= synced_->epoch)) {
    gauge_.note_position(position.zxid, now);
    gauge_.note_sizes(position.transactions_ahead, position.bytes_ahead);
  }
}

void Follower::watch_delay(MonoTime now) {
  if (!link_) {
    question_.reset();
    return;
  }
  if (question_) {
    const LinkNews news = question_->take();
    if (news.position) {
      gauge_.note_answer(*news.position, now);
    }
    if (news.position || news.end) {
      question_.reset();
    }
  } else if (replica_.migration().phase != MigrationPhase::switching && gauge_.take_question(now, is_silent(now))) {
    LinkRequest request = link_request(settings_, {.ensemble = addresses().server_lines()}, 2);
    // Try the known leader's address first, because any other address may take seconds to fail.
    const auto leader = std::ranges::find(request.addresses, leader_, [](const formats::ServerAddress& each) {
      return host_and_port(each.host, each.quorum_port);
    });
    if (leader != request.addresses.end()) {
      std::iter_swap(leader, request.addresses.begin());
    }
    request.asks_position = true;
    question_ = open_(request);
  }
  if (gauge_.is_harmful(now)) {
    const std::string why = fmt::format(
        "the link was closed, because it is slower than ZooKeeper's writes: about {} MiB were waiting in the heap of "
        "ZooKeeper's leader. It is opened again after a pause",
        gauge_.queued_bytes() >> 20U);
    end_link({.code = ErrorCode::busy, .message = why}, now, /*was_harmful=*/true);
  }
}

// Whether ZooKeeper's leader has sent nothing for two ticks. It normally sends a ping twice a tick.
bool Follower::is_silent(MonoTime now) const {
  constexpr std::int64_t silence_ms_min = 2000;
  return now > after_ms(heard_at_, std::max(2 * settings_.tick_ms, silence_ms_min));
}

bool Follower::is_keeping_up(MonoTime now) const {
  constexpr std::size_t waiting_bytes_max = 8U << 20;  // A larger backlog would lengthen a switch's downtime.
  constexpr std::int64_t delay_ms_max = 2000;
  return current_epoch() && !is_silent(now) && queue_bytes_ + gauge_.queued_bytes() <= waiting_bytes_max &&
         gauge_.delay_ms(now) <= delay_ms_max;
}

void Follower::take_news(MonoTime now) {
  LinkNews news = link_->take();
  if (!news.leader.empty()) {
    leader_ = std::move(news.leader);
  }
  if (news.has_begun_snapshot) {
    snapshot_at_ = now;
  }
  if (news.synced) {
    synced_ = std::move(news.synced);
    has_reset_ = is_settled_ = false;
    behind_since_.reset();
    trouble_.clear();
    received_zxid_ = synced_->zxid;
    lag_sample_.reset();
    propose_ensemble(synced_->ensemble);
  }
  if (!news.transactions.empty()) {
    received_zxid_ = zxid_in(news.transactions.back());
    queue_bytes_ += news.bytes;
    std::ranges::move(news.transactions, std::back_inserter(queue_));
  }
  if (news.heard) {
    heard_at_ = now;
    heard_zxid_ = *news.heard;
    lag_sample_ = lag_sample_.value_or(std::pair(received_zxid_, now));
  }
  if (news.progress) {
    gauge_.note_progress(*news.progress, now);
  }
  if (news.end) {
    was_disconnected_ = news.end->code == ErrorCode::refused;  // Any other code means that Quorate closed the link.
    end_link(*news.end, now);
  } else if (queue_bytes_ > backlog_bytes_max) {
    end_link({.code = ErrorCode::busy, .message = "the link was closed, because 256 MiB of transactions were waiting"},
             now);
  }
}

void Follower::end_link(const Error& error, MonoTime now, bool was_harmful) {
  constexpr std::int64_t retry_ms = 200;
  constexpr std::int64_t snapshot_wait_ms_min = 1000;
  constexpr std::int64_t snapshot_wait_ms_max = 300'000;
  link_.reset();
  trouble_ = error.message + (error.code == ErrorCode::not_found ? address_advice() : "");
  // Reconnect with exponential backoff if this link was costly for ZooKeeper. For example, each snapshot makes its
  // leader traverse the whole tree (M-106).
  const std::optional<MonoTime> snapshot_at = std::exchange(snapshot_at_, std::nullopt);
  const bool was_costly = was_harmful || (snapshot_at && elapsed_us(*snapshot_at, now) < snapshot_wait_ms_max * 1000) ||
                          error.code == ErrorCode::no_space;
  if (was_costly) {
    snapshot_wait_ms_ = std::clamp(2 * snapshot_wait_ms_, snapshot_wait_ms_min, snapshot_wait_ms_max);
  } else if (synced_) {
    snapshot_wait_ms_ = 0;
  }
  retry_at_ = after_ms(now, was_costly ? snapshot_wait_ms_ : retry_ms);
  // no_space means that the leader's DIFF was too large to buffer. The next DIFF would be too, so request a snapshot.
  wants_snapshot_ = wants_snapshot_ || error.code == ErrorCode::no_space;
  if (error.code != ErrorCode::diverged) {
    behind_since_.reset();
    return;
  }
  // ZooKeeper's leader claims an older zxid than Quorate has. That can happen briefly, because it sends transactions
  // before applying them. So give up only if it lasts for syncLimit (M-103).
  behind_since_ = behind_since_.value_or(now);
  if (elapsed_us(*behind_since_, now) > settings_.sync_limit_ms * 1000) {
    is_stopped_ = true;
    trouble_ += ": ZooKeeper has lost writes, or is another ensemble. To copy it as it is, run quorate migrate resync";
  }
}

void Follower::drop() {
  link_.reset();
  synced_.reset();
  snapshot_at_.reset();
  queue_.clear();
  queue_bytes_ = 0;
}

void Follower::resync() {
  drop();
  is_stopped_ = false;
  behind_since_.reset();
  wants_snapshot_ = true;
}

bool Follower::propose_next() {
  if (!synced_ || !synced_->copy) {
    if (!is_settled_ || has_proposed_up_to(hold_.value_or(INT64_MAX))) {
      return false;
    }
    propose_transactions();
    return true;
  }
  SourceCopy& copy = *synced_->copy;
  if (!std::exchange(has_reset_, true)) {
    proposed_ = copy.zxid();
    replica_.migration_steps().propose({.kind = Step::Kind::reset, .zxid = proposed_, .number = settings_.hash_secret});
    wants_snapshot_ = false;
  } else if (!copy.is_walked()) {
    std::string payload;
    copy.write_items(payload, payload_bytes);
    replica_.migration_steps().propose({.kind = Step::Kind::items, .payload = payload});
  } else {
    replica_.migration_steps().propose({.kind = Step::Kind::copied});
    synced_->copy.reset();  // Frees the snapshot's memory (M-203).
  }
  return true;
}

bool Follower::has_proposed_up_to(std::int64_t zxid) const {
  return queue_.empty() || zxid_in(queue_.front()) > zxid;
}

void Follower::propose_transactions() {
  std::string payload;
  std::optional<std::string> ensemble;
  while (!ensemble && !has_proposed_up_to(hold_.value_or(INT64_MAX)) && add_to_payload(payload, queue_.front())) {
    const ByteView transaction = queue_.front();
    const wire::TransactionHeader header = *wire::decode_transaction_header(transaction);
    proposed_ = header.stamp.zxid;
    // Ignores reconfigs of earlier epochs, because the configuration from NEWLEADER is newer (M-105).
    if (header.type == wire::TransactionType::reconfig && wire::epoch_of(proposed_) == synced_->epoch) {
      ensemble.emplace(
          wire::decode_transaction_body(header, transaction.substr(wire::TransactionHeader::bytes))->changes[0].data);
    }
    queue_bytes_ -= transaction.size();
    queue_.pop_front();
  }
  if (ensemble) {
    // Propose the new server list before the reconfig transaction, so that no replica has applied the reconfig while it
    // still records the old voters.
    propose_ensemble(*ensemble);
  }
  replica_.migration_steps().propose({.kind = Step::Kind::transactions, .payload = payload});
}

void Follower::propose_ensemble(ByteView text) {
  const std::string completed = with_addresses(text, addresses()).substr(0, wire::migration_text_bytes_max);
  replica_.migration_steps().propose({.kind = Step::Kind::ensemble, .payload = completed});
}

void Follower::update_lag() {
  const wire::MigrationState& state = replica_.migration();
  if (lag_sample_ && state.phase != MigrationPhase::copying && state.zxid >= lag_sample_->first) {
    current_at_ = state.zxid >= received_zxid_ ? heard_at_ : lag_sample_->second;
    lag_sample_.reset();
  }
}

std::optional<std::uint32_t> Follower::current_epoch() const {
  const wire::MigrationState& state = replica_.migration();
  const bool is_current =
      link_ && synced_ && is_settled_ && state.phase != MigrationPhase::copying && state.zxid >= synced_->zxid;
  return is_current ? std::optional(synced_->epoch) : std::nullopt;
}

Follower::Status Follower::status(MonoTime now) const {
  const std::int64_t zxid = replica_.migration().zxid;
  const bool is_linked = link_ && synced_;
  const bool is_idle = is_linked && !lag_sample_ && elapsed_us(heard_at_, now) < settings_.tick_ms * 1000;
  const std::int64_t position = std::max(heard_zxid_, gauge_.position());
  return {.leader = is_linked ? leader_ : "",
          .epoch = is_linked ? synced_->epoch : 0,
          .trouble = trouble_,
          .copy_percent = synced_ && synced_->copy ? std::optional(synced_->copy->percent()) : std::nullopt,
          .lag_transactions = std::max(transactions_between(zxid, position), std::ssize(queue_)),
          .lag_ms = std::max(is_idle ? 0 : elapsed_us(current_at_, now) / 1000, gauge_.delay_ms(now))};
}

}  // namespace quorate::migrate
