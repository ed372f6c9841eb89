#include "programs/rsm/simulation/replay.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "programs/rsm/simulation/simulated_host.hpp"
#include "programs/rsm/simulation/skewed_clocks.hpp"
#include "support/base/checksum.hpp"

namespace quorate::rsm {

namespace {

constexpr std::size_t quoted_bytes_max = 120;
constexpr std::size_t shrink_trials_max = 500;
constexpr std::string_view impure_advice =
    "The state machine depends on something besides its commands, such as a clock, a random number, a static variable "
    "or an address";

class RecordCollector final : public RecordWriter {
 public:
  void write(std::string_view record) override { records.emplace_back(record); }
  std::vector<std::string> records;
};

std::string apply_in_another_year(StateMachine& machine, const Command& command) {
  const SkewedClocks skewed;
  return machine.apply(command);
}

}  // namespace

std::string quote(std::string_view bytes) {
  std::string text = "\"";
  for (const char byte : bytes.substr(0, quoted_bytes_max)) {
    const bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
    text += is_plain ? std::string(1, byte) : fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
  }
  return text + (bytes.size() > quoted_bytes_max ? fmt::format("\"... ({} bytes)", bytes.size()) : "\"");
}

Appearance Appearance::of(const StateMachine& machine, const Subject& subject) {
  RecordCollector collector;
  if (!subject.maker.takes_directory) {
    machine.save(collector);
  }
  return {.records = std::move(collector.records),
          .observed = subject.observe ? subject.observe(machine) : std::string(),
          .digest = machine.digest()};
}

std::uint64_t Appearance::hash() const {
  std::uint64_t sum = checksum(observed, digest);
  for (const std::string& record : records) {
    sum = checksum(record, sum + 1);
  }
  return sum;
}

std::string Appearance::difference_from(const Appearance& expected) const {
  const auto [own, other] = std::ranges::mismatch(records, expected.records);
  if (own != records.end() || other != expected.records.end()) {
    return fmt::format("saves {} as record {}, instead of {}", own != records.end() ? quote(*own) : "nothing",
                       own - records.begin() + 1, other != expected.records.end() ? quote(*other) : "nothing");
  }
  if (observed != expected.observed) {
    return fmt::format("is observed as {} instead of {}", quote(observed), quote(expected.observed));
  }
  return digest == expected.digest ? "" : fmt::format("has the digest {} instead of {}", digest, expected.digest);
}

std::optional<std::string> Replay::begin() {
  try {
    reference_ = host_.make_instance();
    twin_ = host_.make_instance();
    return check_state();
  } catch (...) {
    return "the empty state machine threw: " + describe_exception();
  }
}

std::optional<std::string> Replay::apply(const Command& command) {
  std::optional<std::string> wrong;
  try {
    wrong = step(command);
    // If an attached file has changed, report that instead, because it would explain any other difference.
    if (wrong) {
      wrong = check_attachments().value_or(*wrong);
    }
  } catch (...) {
    wrong = "the state machine or a function of the test threw: " + describe_exception();
  }
  return wrong ? std::optional(fmt::format("at the command {}, {}", quote(command.bytes), *wrong)) : std::nullopt;
}

std::optional<std::string> Replay::step(const Command& command) {
  ++commands_;
  reply_ = reference_->machine->apply(command);
  if (const std::string other = apply_in_another_year(*twin_->machine, command); other != reply_) {
    return fmt::format("two objects with the same history reply {} and {}. {}", quote(reply_), quote(other),
                       impure_advice);
  }
  const std::string reloaded_reply = reloaded_->machine->apply(command);
  const Appearance reloaded = Appearance::of(*reloaded_->machine, subject_);
  if (std::optional<std::string> wrong = check_state()) {
    return wrong;
  }
  const std::string difference = reloaded_reply == reply_
                                     ? reloaded.difference_from(appearance_)
                                     : fmt::format("replies {} instead of {}", quote(reloaded_reply), quote(reply_));
  if (!difference.empty()) {
    return fmt::format("an object that was saved and loaded before {}. A field is missing from save() or load()",
                       difference);
  }
  return std::nullopt;
}

// Checks the current state, and then saves it and loads it into `reloaded_` for the next command.
std::optional<std::string> Replay::check_state() {
  constexpr std::uint64_t always_reloaded = 32;  // Opening a database takes too long for every command.
  constexpr std::uint64_t reload_interval = 16;
  const StateMachine& reference = *reference_->machine;
  appearance_ = Appearance::of(reference, subject_);
  if (const std::string other = Appearance::of(*twin_->machine, subject_).difference_from(appearance_);
      !other.empty()) {
    return fmt::format("one of two objects with the same history {}. {}", other, impure_advice);
  }
  if (subject_.invariant && !subject_.invariant(reference)) {
    return "the invariant does not hold";
  }
  if (host_.has_files() && commands_ > always_reloaded && commands_ % reload_interval != 0) {
    return std::nullopt;
  }
  if (auto wrong = check_attachments()) {
    return wrong;
  }
  if (auto wrong = check_view()) {
    return wrong;
  }
  if (auto wrong = reload([&reference](RecordWriter& out) { reference.save(out); })) {
    return wrong;
  }
  const std::string other = Appearance::of(*reloaded_->machine, subject_).difference_from(appearance_);
  if (!other.empty()) {
    return fmt::format("a saved and loaded copy {}. load() does not restore the state that was saved", other);
  }
  view_ = reference.freeze();
  frozen_as_ = view_ ? appearance_ : Appearance();
  return std::nullopt;
}

std::optional<std::string> Replay::check_attachments() const {
  for (std::size_t position = 0; position < checksums_.size(); ++position) {
    const formats::AttachedFile& file = attached_.files[position];
    if (checksum(contents_of(file.path)) != checksums_[position]) {
      return fmt::format("the file {} has changed since it was attached, which would damage the snapshot",
                         quote(file.name));
    }
  }
  return std::nullopt;
}

std::optional<std::string> Replay::check_view() {
  const std::unique_ptr<FrozenState> view = std::move(view_);
  std::optional<std::string> wrong = view ? reload([&view](RecordWriter& out) { view->save(out); }) : std::nullopt;
  if (!view || wrong) {
    return wrong;
  }
  const std::string other = Appearance::of(*reloaded_->machine, subject_).difference_from(frozen_as_);
  if (other.empty()) {
    return std::nullopt;
  }
  return fmt::format("a view that was frozen earlier gives a state that {}. A view must not change with later commands",
                     other);
}

std::optional<std::string> Replay::reload(const std::function<void(RecordWriter&)>& save) {
  std::string block;
  quorate::Result<SavedState> saved = save_state(host_, save, {}, [&block](ByteView item) { block += item; });
  if (!saved) {
    return saved.error().message;
  }
  attached_ = std::move(saved->attached);
  checksums_.clear();
  for (const formats::AttachedFile& file : attached_.files) {
    checksums_.push_back(checksum(contents_of(file.path)));
  }
  reloaded_.reset();
  StoredState stored(host_);
  const auto next_block = [&block] { return quorate::Result<std::string>(std::exchange(block, {})); };
  if (const auto pulled = stored.sink().pull({.next_block = next_block, .files = attached_.files}); !pulled) {
    return pulled.error().message;
  }
  stored.job->run();
  const quorate::Result<std::shared_ptr<Instance>> loaded = stored.job->take_outcome();
  reloaded_ = loaded.value_or(nullptr);
  return loaded ? std::nullopt : std::optional(loaded.error().message);
}

std::optional<std::string> Replay::run(std::span<const LoggedCommand> log) {
  std::optional<std::string> wrong = begin();
  for (; !wrong && !log.empty(); log = log.subspan(1)) {
    wrong = apply(log.front().view());
  }
  return wrong;
}

// Halves are left out first, then quarters, and so on.
std::vector<LoggedCommand> shrink_log(const Subject& subject, std::vector<LoggedCommand> log) {
  std::size_t trials = 0;
  for (std::size_t part = (log.size() + 1) / 2; part > 0; part = part == 1 ? 0 : (part + 1) / 2) {
    for (std::size_t start = 0; start < log.size() && trials < shrink_trials_max; ++trials) {
      std::vector<LoggedCommand> rest = log;
      const auto first = rest.begin() + static_cast<std::ptrdiff_t>(start);
      rest.erase(first, first + static_cast<std::ptrdiff_t>(std::min(part, log.size() - start)));
      if (Replay(subject).run(rest)) {
        log = std::move(rest);
      } else {
        start += part;
      }
    }
  }
  return log;
}

}  // namespace quorate::rsm
