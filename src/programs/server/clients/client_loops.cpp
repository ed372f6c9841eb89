#include "programs/server/clients/client_loops.hpp"

#include <algorithm>
#include <utility>

#include "programs/server/config/loop_config.hpp"
#include "programs/server/process/process_facts.hpp"
#include "programs/server/secrets/super_digests.hpp"

namespace quorate::server {

namespace {

// The most client loops by default. The replica's loop could not keep up with more.
constexpr std::size_t loops_by_themselves_max = 6;

// Limits the work of one serve() call for a loop with its own thread, because the tree cannot change during that call.
replica::FrontConfig in_portions(replica::FrontConfig config) {
  config.requests_a_call = 64;
  config.mail_a_call = 256;
  config.events_a_call = 8192;
  return config;
}

}  // namespace

std::size_t client_loops(const Config& config) {
  if (config.client_loops) {
    return *config.client_loops;
  }
  const std::size_t processors = usable_processors();
  // Each loop may have one write of the maximum size in flight, and their sum must fit the limit on outstanding bytes.
  const std::size_t by_frames = replica::FrontConfig{}.outstanding_bytes_max / config.frame_bytes_max;
  return processors <= 2 ? 0 : std::min({processors - 2, loops_by_themselves_max, by_frames});
}

ClientLoops::ClientLoops(const Config& config, std::size_t threads, tree::Tree& tree, ClientLimits& limits,
                         net::Poller& poller, Inbox& inbox, const ToReplica& to_replica)
    : lock_(threads > 0), disconnect_cause_(config.log_directory, config.cluster.heartbeat_ms) {
  for (std::uint32_t front = 0; front < std::max<std::size_t>(threads, 1); ++front) {
    const auto hand_over = [this, to_replica, front](replica::FrontOutput& output, bool has_room) {
      is_full_ = is_full_ && !has_room;
      to_replica(front, output);
    };
    loops_.push_back(
        std::make_unique<ClientLoop>(threads == 0 ? front_config(config) : in_portions(front_config(config, threads)),
                                     ClientLoop::Surroundings{.tree = tree,
                                                              .lock = lock_,
                                                              .limits = limits,
                                                              .signals = signals_,
                                                              .replica_inbox = inbox,
                                                              .to_replica = hand_over,
                                                              .replica_poller = threads == 0 ? &poller : nullptr,
                                                              .needs_leader = !config.cluster.is_alone(),
                                                              .disconnect_cause = &disconnect_cause_,
                                                              .sasl = config.sasl}));
    loops_.back()->front().recognize_super_digests(
        [config](std::string_view id) { return is_super_digest(config, id); });
  }
}

void ClientLoops::start() {
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    loop->start();
  }
}

void ClientLoops::let_in(NewClient&& client) {
  (*std::ranges::min_element(loops_, {}, &ClientLoop::clients))->let_in(std::move(client));
}

bool ClientLoops::set_led_term(Term term) {
  if (signals_.led_term == term) {
    return false;
  }
  signals_.led_term = term;
  std::ranges::for_each(loops_, &ClientLoop::wake);
  return true;
}

bool ClientLoops::has_pending() const {
  return std::ranges::any_of(loops_, &ClientLoop::has_pending);
}

bool ClientLoops::deliver() {
  bool has_room = true;
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    has_room = loop->deliver() && has_room;
  }
  is_full_ = !has_room;
  return has_room;
}

void ClientLoops::note_news() {
  to_wake_.clear();
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    if (loop->has_news()) {
      to_wake_.push_back(loop.get());
    }
  }
}

void ClientLoops::wake() {
  std::ranges::for_each(to_wake_, &ClientLoop::wake);
  to_wake_.clear();
}

void ClientLoops::finish() {
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    loop->finish();
  }
}

void ClientLoops::stop() {
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    loop->stop();
  }
}

std::vector<std::unique_lock<std::mutex>> ClientLoops::pause() {
  for (const std::unique_ptr<ClientLoop>& loop : loops_) {
    loop->ask_to_pause();
  }
  std::vector<std::unique_lock<std::mutex>> paused;
  std::ranges::transform(loops_, std::back_inserter(paused), &ClientLoop::pause);
  return paused;
}

}  // namespace quorate::server
