#include "simulation/sim/incidents/oracle.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace quorate::sim::incidents {

namespace {

constexpr std::string_view write_prefix = "/write-";
constexpr std::size_t write_path_bytes = write_prefix.size() + 4;

// Adds the paths of all writes that occur in the log segments below `folder`.
void scan_logs(Disk& disk, const std::string& folder, std::set<std::string>& found) {
  for (const std::string& name : disk.list(folder).value_or(std::vector<std::string>())) {
    const std::string path = fmt::format("{}/{}", folder, name);
    if (!name.ends_with(".log")) {
      scan_logs(disk, path, found);
      continue;
    }
    const std::string bytes = disk.contents(path);
    for (std::size_t at = bytes.find(write_prefix); at != std::string::npos; at = bytes.find(write_prefix, at + 1)) {
      found.insert(bytes.substr(at, write_path_bytes));
    }
  }
}

}  // namespace

bool Oracle::write(std::size_t count) {
  constexpr int sessions_max = 5;
  const std::size_t goal = writes_.size() + count;
  for (int session = 0; session < sessions_max && writes_.size() < goal; ++session) {
    Client client(site_);
    bool is_connected =
        site_.run(10'000, [this] { return site_.find_serving() != nullptr; }) && client.connect(*site_.find_serving());
    while (is_connected && writes_.size() < goal) {
      if (before_incident_ == 0 && site_.prng.chance(1, 2) && !restrictions_.add(client, site_.prng)) {
        break;
      }
      const std::string path = fmt::format("{}{:04}", write_prefix, ++attempts_);
      const std::optional<std::int64_t> zxid = client.create(path, tree::CreateMode::persistent);
      is_connected = zxid.has_value();
      if (zxid &&
          site_.judges.checks("R-432", unless("outdated-majority", is_outdated_ || incident_.story == Story::fork),
                              unless("unguarded-empty", is_unguarded_)) &&
          std::ranges::count(writes_, *zxid, &Write::zxid) > 0) {
        site_.judges.violate("R-432", fmt::format("zxid {:#x} is given out twice", *zxid));
      }
      if (zxid) {
        writes_.push_back({.path = path, .zxid = *zxid});
      }
    }
  }
  return writes_.size() == goal;
}

void Oracle::begin(std::size_t best, std::vector<std::size_t> shown) {
  before_incident_ = writes_.size();
  best_ = best;
  shown_ = std::move(shown);
  on_disks_ = find_on_disks();
}

std::set<std::string> Oracle::find_on_disks() const {
  std::set<std::string> found;
  for (Machine& machine : site_.machines) {
    for (Disk* const disk : {&machine.disk, machine.hidden ? &*machine.hidden : nullptr}) {
      if (disk != nullptr && !machine.is_gone) {
        scan_logs(*disk, machine.paths().log, found);
      }
    }
  }
  return found;
}

std::size_t Oracle::count_kept(const Machine& machine) const {
  std::size_t kept = 0;
  while (kept < before_incident_ && machine.member()->replica().tree().find(writes_[kept].path)) {
    ++kept;
  }
  return kept;
}

void Oracle::watch() {
  locks_.watch();
  const Machine* const first =
      before_incident_ == 0 && incident_.story == Story::fates ? nullptr : site_.find_serving();
  if (first == nullptr) {
    return;
  }
  for (const Machine& machine : site_.machines) {
    if (machine.takes_clients() && !has_lost_unasked_) {
      judge_service(machine);
    }
  }
  const auto is_rival = [first](const Machine& other) {
    return other.takes_clients() && other.member()->cluster() != first->member()->cluster();
  };
  if (site_.judges.checks("R-430") && std::ranges::any_of(site_.machines, is_rival)) {
    site_.judges.violate("R-430", "two clusters serve at once");
  }
}

// Finds out whether the servers have lost writes before any step could announce that.
void Oracle::judge_service(const Machine& machine) {
  const std::size_t kept = count_kept(machine);
  if (kept == before_incident_ || has_announced_) {
    return;
  }
  has_lost_unasked_ = true;
  std::map<Fate, std::size_t> voters;
  for (std::size_t at = 0; at < incident_.voters; ++at) {
    ++voters[incident_.fates[at]];
  }
  const std::size_t restored = voters[Fate::restored];
  const std::size_t empty = voters[Fate::unmounted] + voters[Fate::restore_interrupted];
  const QuorumSystem quorums = incident_.quorums();
  const auto are_quorum = [&](std::initializer_list<Fate> fates) {
    return quorums.is_quorum([&](NodeId id) { return std::ranges::count(fates, incident_.fates[raw(id) - 1]) > 0; });
  };
  const auto is_old = [this](NodeId id) { return shown_[raw(id) - 1] != 0 && shown_[raw(id) - 1] < before_incident_; };
  // If every quorum needs a server that was set back, its word convinces damaged members that their lost entries were
  // never committed. They then vote as if they were merely behind.
  const bool needs_old_copy = !quorums.is_quorum([this](NodeId id) {
    const Fate fate = incident_.fates[raw(id) - 1];
    return fate != Fate::old_copy && fate != Fate::mounted_over;
  });
  const bool has_witness = std::ranges::any_of(site_.machines, [&](const Machine& each) {
    return each.member() && each.member()->cluster() == machine.member()->cluster() && count_kept(each) > kept;
  });
  is_outdated_ = !has_witness && quorums.is_quorum([&](NodeId id) {
    const Fate fate = incident_.fates[raw(id) - 1];
    return is_old(id) || (needs_old_copy && (fate == Fate::damaged_in_middle || fate == Fate::damaged_at_end));
  });
  const bool has_intact_member = std::ranges::any_of(site_.machines, [this](const Machine& each) {
    return each.is_running() && incident_.fates[raw(each.id()) - 1] == Fate::intact;
  });
  is_restored_ = !has_intervened_ && !has_intact_member && restored > 0 &&
                 (are_quorum({Fate::restored}) || restored + empty == incident_.voters);
  is_unguarded_ = !has_intervened_ && !incident_.is_guarded && are_quorum({Fate::restored, Fate::unmounted});
  const bool shows_data = std::ranges::any_of(site_.machines, [this](const Machine& each) {
    return each.is_running() && incident_.fates[raw(each.id()) - 1] != Fate::unmounted &&
           (!each.member() || shown_[raw(each.id()) - 1] != 0);
  });
  const bool has_lone_quorum =
      std::ranges::any_of(quorums.voters, [&](NodeId id) { return quorums.is_quorum_alone(id); });
  if (site_.judges.checks(
          "R-431",
          unless("unguarded-empty", is_unguarded_ && !shows_data && voters[Fate::unmounted] == incident_.voters),
          unless("empty-lone-quorum", is_unguarded_ && !shows_data && has_lone_quorum)) &&
      kept == 0) {
    site_.judges.violate("R-431", "an empty cluster serves");
  }
}

// Announcements add up, because a later step starts from data that already lacks the writes of an earlier one.
void Oracle::read_loss(std::string_view text) {
  // Without a fork or a rollback, no write that was made after the incident may be lost.
  const bool has_sides = incident_.story == Story::fork || incident_.story == Story::rollback;
  std::optional<std::int64_t> after = zxid_after(text, "any write after entry");
  promised_ = after;
  if (has_sides && text.contains("that are only in the data of")) {
    after = std::min(after.value_or(INT64_MAX), zxid_after(text, "writes after zxid").value_or(0));
  }
  has_announced_ = has_announced_ || after;
  for (std::size_t at = 0; after && at < (has_sides ? writes_.size() : before_incident_); ++at) {
    writes_[at].is_announced = writes_[at].is_announced || writes_[at].zxid > *after;
  }
  restrictions_.note_commands(text);
}

// Only a command's first run is judged, because a repeated one finds other data than the doctor has seen.
void Oracle::judge_kept(std::string_view report) {
  const std::optional<std::int64_t> promised = std::exchange(promised_, std::nullopt);
  const std::optional<std::int64_t> kept = zxid_after(report, " znodes, as of ");
  if (promised && kept && site_.judges.checks("R-430") && *kept < *promised) {
    site_.judges.violate("R-430", fmt::format("the doctor has promised the data up to zxid {:#x}, but its step keeps "
                                              "it only up to {:#x}",
                                              *promised, *kept));
  }
}

void Oracle::judge_backup(std::string_view text) {
  const Machine* const machine = site_.find_serving();
  if (machine == nullptr || !text.contains("The backup ends at") || !site_.judges.checks("R-430")) {
    return;
  }
  const tree::Tree backup = std::move(site_.read_backup().value().restored.tree);
  const bool is_dismissed = text.contains("It is not needed");
  bool has_more = false;
  for (Write& each : writes_) {
    if (backup.find(each.path) && !machine->member()->replica().tree().find(each.path)) {
      has_more = true;
      each.is_announced = each.is_announced || (incident_.story == Story::fork && !is_dismissed);
    }
  }
  restrictions_.note_commands(text);
  if (has_more && is_dismissed) {
    site_.judges.violate("R-430", "the backup has writes that the cluster lacks, but is called not needed (R-437)");
  } else if (!has_more && (incident_.story == Story::harmless ? !is_dismissed : text.contains("another history"))) {
    site_.judges.violate("R-430", "the doctor doubts a backup of the cluster's own history (R-437)");
  }
}

bool Oracle::checks_losses() {
  return site_.judges.checks("R-430", unless("outdated-majority", is_outdated_),
                             unless("restored-majority", is_restored_), unless("unguarded-empty", is_unguarded_));
}

void Oracle::judge() {
  Judges& judges = site_.judges;
  if (!write(2) || site_.find_serving() == nullptr) {
    return judges.violate("R-430", "the doctor has no further step, but the cluster takes no writes");
  }
  site_.run(200);
  Machine& machine = *site_.find_serving();
  const std::size_t kept = count_kept(machine);
  lost_ = before_incident_ - kept;
  const std::set<std::string> on_disks = lost_ == 0 ? on_disks_ : find_on_disks();
  for (std::size_t at = 0; at < writes_.size(); ++at) {
    const Write& each = writes_[at];
    if (machine.member()->replica().tree().find(each.path)) {
      continue;
    }
    if (checks_losses() && !each.is_announced) {
      judges.violate("R-430", each.path + " is lost, and no step has announced that");
    } else if (checks_losses() && at < best_) {
      judges.violate("R-430", fmt::format("{} writes are kept, but another source had {}", kept, best_));
    } else if (judges.checks("R-433") && on_disks_.contains(each.path) && !on_disks.contains(each.path)) {
      judges.violate("R-433", "the last copy of " + each.path + " is destroyed");
    }
  }
  if (const auto gain = restrictions_.find_silent_gain(machine.member()->replica().tree()); checks_losses() && gain) {
    judges.violate("R-430", *gain);
  }
  const bool is_loss = lost_ > 0 && judges.checks("R-432", unless("outdated-majority", is_outdated_),
                                                  unless("unguarded-empty", is_unguarded_));
  if (is_loss && writes_.back().zxid <= writes_[before_incident_ - 1].zxid) {
    judges.violate("R-432", "a fencing token decreases");
  }
  locks_.judge(machine, is_loss);
}

}  // namespace quorate::sim::incidents
