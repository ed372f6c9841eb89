#include "simulation/sim/registers/register_server.hpp"

#include <utility>

namespace quorate::sim {

formats::SnapshotSink RegisterServer::sink() {
  loaded_ = RegisterStore(around().knobs.keys + weak_keys);
  return loaded_.sink();
}

node::Node& RegisterServer::begin(Restart restart, Counters& counters) {
  return registers_.emplace(std::move(loaded_), std::move(restart), around(), counters).node();
}

// Flips a bit at most once per disk, because a server that diverges a second time stops instead of healing itself.
bool RegisterServer::flip_memory(bool is_in_digest) {
  if (!is_serving() || wear().was_flipped || disk().holds("data/last-divergence")) {
    return false;
  }
  registers_->flip(is_in_digest);
  wear().was_flipped = true;
  wear().has_wrong_digest = is_in_digest;
  wear().is_lost = wear().is_lost || is_in_digest;
  wear().is_in_doubt = wear().is_in_doubt || is_in_digest;
  return true;
}

// Undoes the bit flip of flip_memory(). Otherwise the server might detect the flip much later, and repair itself at a
// time when the healed cluster must be idle.
void RegisterServer::mend_memory() {
  if (registers_) {
    registers_->mend();
    wear().has_wrong_digest = false;
  }
}

// Runs `call` when the pause ends, before the next clock tick. This models a process that was paused just before it
// read a request from its socket.
template <class Call>
void RegisterServer::after_pause(Call call) {
  around().scheduler.at(paused_until(), [this, life = lives(), call = std::move(call)]() mutable {
    if (lives() == life) {
      call();
    }
  });
}

void RegisterServer::write(const RegisterWrite& wanted, Reply reply) {
  if (!is_serving()) {
    return;
  }
  if (is_paused()) {
    after_pause([this, wanted, reply = std::move(reply)]() mutable { write(wanted, std::move(reply)); });
    return;
  }
  if (registers_->write(wanted, is_low_on_space(), std::move(reply))) {
    turn();
  }
}

void RegisterServer::read(std::uint32_t key, Reply reply) {
  if (!is_serving()) {
    return;
  }
  if (is_paused()) {
    after_pause([this, key, reply = std::move(reply)]() mutable { read(key, std::move(reply)); });
    return;
  }
  registers_->read(key, now(), std::move(reply));
  turn();
}

void RegisterServer::read_here(std::uint32_t key, Index at_least, const Reply& reply) {
  if (is_serving() && !is_paused()) {
    registers_->read_here(key, at_least, reply);
  }
}

}  // namespace quorate::sim
