#include "simulation/lab/primary_backup/replica.hpp"

#include <algorithm>

namespace quorate::lab::primary_backup {
namespace {

constexpr Time resend_interval = ms(100);
constexpr std::size_t waiting_writes_max = 100;

}  // namespace

std::size_t Append::bytes() const {
  std::size_t total = 32;
  for (const Entry& entry : entries) {
    total += 16 + entry.value.size();
  }
  return total;
}

void Replica::on_request(const Request& request) {
  if (request.is_read) {
    const std::string value = disk_.log.empty() ? "nothing" : disk_.log.back().value;
    say("{} reads {}.", name(), value);
    monitor_.read(id(), disk_.log.size());
    reply(request.id, true, value);
    return;
  }
  persist([this, request] {
    if (!disk_.is_primary || waiting_.size() >= waiting_writes_max) {
      reply(request.id, false, disk_.is_primary ? "too many writes wait for a backup" : "not the primary");
      return;
    }
    waiting_.push_back({request.id, disk_.log.size()});
    disk_.log.push_back({disk_.epoch, request.value});
    replicate();
    answer_writes();
  });
}

// Sends each backup the entries that it has not acknowledged, and sets a timer to resend them.
void Replica::replicate() {
  for (Id backup = 1; disk_.is_primary && backup <= world().size(); ++backup) {
    const auto known = lengths_.find(backup);
    if (backup == id() || (known != lengths_.end() && known->second >= disk_.log.size())) {
      continue;
    }
    const std::size_t start = known == lengths_.end() ? 0 : known->second;
    send(backup, Append{disk_.epoch, start, {disk_.log.begin() + static_cast<std::ptrdiff_t>(start), disk_.log.end()}});
    if (options_.variant != "no-resend") {
      set_timer("resend", resend_interval);
    }
  }
}

// Acknowledges the writes that have enough copies. Synchronous and asynchronous mode differ only here.
void Replica::answer_writes() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const std::size_t position = waiting_.front().position;
    Id copies = 1;
    for (Id backup = 1; backup <= world().size(); ++backup) {
      const auto known = lengths_.find(backup);
      copies += (known != lengths_.end() && known->second > position) || disk_.detached.contains(backup) ? 1U : 0U;
    }
    if (options_.is_synchronous && copies < (options_.variant == "one-backup-is-enough" ? 2 : world().size())) {
      return;
    }
    say_detail("{} acknowledges the write of {}.", name(), disk_.log[position].value);
    monitor_.acknowledged(id(), position);
    reply(waiting_.front().request, true);
  }
}

void Replica::on_message(Id from, const Message& message) {
  if (const auto* append = std::get_if<Append>(&message)) {
    if (options_.variant == "ack-before-store" && append->epoch == disk_.epoch) {
      send(from, Ack{append->epoch, append->start + append->entries.size()});
    }
    persist([this, from, copy = *append] { store(from, copy); });
  } else {
    on_ack(from, std::get<Ack>(message));
  }
}

void Replica::store(Id from, const Append& append) {
  if (append.epoch < disk_.epoch && options_.variant == "no-fencing") {
    send(from, Ack{append.epoch, append.start + append.entries.size()});
    return;
  }
  if (append.epoch > disk_.epoch && append.start == 0) {
    // A new primary first sends its whole log. Whatever else this replica has is discarded.
    const auto kept = std::ranges::mismatch(disk_.log, append.entries).in1;
    if (kept != disk_.log.end()) {
      say("{} discards its log from {} on: the new primary does not have it.", name(), kept->value);
    }
    step_down();
    disk_.epoch = append.epoch;
    disk_.log = append.entries;
  } else if (append.epoch == disk_.epoch && append.start <= disk_.log.size()) {
    for (std::size_t i = disk_.log.size() - append.start; i < append.entries.size(); ++i) {
      disk_.log.push_back(append.entries[i]);
    }
  }
  send(from, Ack{disk_.epoch, disk_.log.size()});  // The epoch tells an old primary that it is deposed.
}

void Replica::on_ack(Id from, const Ack& ack) {
  if (ack.epoch > disk_.epoch) {
    persist([this, ack] {
      if (ack.epoch > disk_.epoch) {
        step_down();
      }
    });
  } else if (ack.epoch == disk_.epoch && disk_.is_primary) {
    lengths_[from] = std::max(lengths_[from], ack.length);
    answer_writes();
  }
}

void Replica::step_down() {
  if (std::exchange(disk_.is_primary, false)) {
    say("{} learns of a newer epoch and becomes a backup.", name());
  }
  for (const Waiting& write : std::exchange(waiting_, {})) {
    reply(write.request, false, "deposed; the outcome is unknown");
  }
}

void Replica::promote(std::uint64_t epoch) {
  persist([this, epoch] {
    if (epoch > disk_.epoch) {
      say("{} becomes the primary of epoch {}.", name(), epoch);
      disk_.epoch = epoch;
      disk_.is_primary = true;
      disk_.detached.clear();
      lengths_.clear();
      replicate();
    }
  });
}

void Replica::detach(Id backup) {
  persist([this, backup] {
    say("{} no longer waits for {}.", name(), server_name(backup));
    disk_.detached.insert(backup);
    answer_writes();
  });
}

void Replica::describe(NodeState& state) const {
  state.role = disk_.is_primary ? "primary" : "backup";
  state.term = disk_.epoch;
  std::vector<LogEntry>& log = state.log.emplace();
  for (std::size_t at = 0; state.wants_entries && at < disk_.log.size(); ++at) {
    log.push_back({disk_.log[at].epoch, disk_.log[at].value});
  }
  state.fields.add("value", disk_.log.empty() ? "none" : disk_.log.back().value).add("waiting", waiting_.size());
}

}  // namespace quorate::lab::primary_backup
