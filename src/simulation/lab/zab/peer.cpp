#include "simulation/lab/zab/peer.hpp"

#include <algorithm>

namespace quorate::lab::zab {

Peer::Peer(World& world, Id id, const Options& settings, Disk& durable)
    : Node(world, id),
      options(settings),
      accepted_epoch(durable.accepted_epoch),
      current_epoch(durable.current_epoch),
      history(durable.history),
      disk_(durable) {}

void Peer::store(std::function<void(Disk&)> write, std::function<void()> then) {
  persist([this, write = std::move(write), then = std::move(then), role = roles_ended_] {
    write(disk_);
    if (then && role == roles_ended_) {
      then();
    }
  });
}

void Peer::append(const Transaction& transaction, std::function<void()> then) {
  history.push_back(transaction);
  store([transaction](Disk& disk) { disk.history.push_back(transaction); }, std::move(then));
}

std::size_t Peer::count_up_to(Zxid zxid) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(history, zxid, {}, &Transaction::zxid) - history.begin());
}

void Peer::deliver(Zxid zxid) {
  for (; delivered < history.size() && history[delivered].zxid <= zxid; ++delivered) {
    if (requests_.erase(history[delivered].request) > 0) {
      reply(history[delivered].request, true);
    }
  }
}

void Peer::send(Id to, Channel& channel, Message message) {
  world().send(id(), to, std::make_shared<const Packet>(channel.id, ++channel.sent, std::move(message)));
}

Peer::Arrival Peer::admit(Channel& channel, const Packet& packet) {
  if (packet.sequence <= channel.received) {
    return Arrival::repeated;
  }
  return packet.sequence == ++channel.received ? Arrival::next : Arrival::after_gap;
}

}  // namespace quorate::lab::zab
