#include "rsm/simulation/replay.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/checksum.hpp"
#include "rsm/simulation/skewed_clocks.hpp"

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
  machine.save(collector);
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
    reference_ = subject_.make();
    twin_ = subject_.make();
    return check_state();
  } catch (...) {
    return "the empty state machine threw: " + describe_exception();
  }
}

std::optional<std::string> Replay::apply(const Command& command) {
  std::optional<std::string> wrong;
  try {
    wrong = step(command);
  } catch (...) {
    wrong = "the state machine or a function of the test threw: " + describe_exception();
  }
  return wrong ? std::optional(fmt::format("at the command {}, {}", quote(command.bytes), *wrong)) : std::nullopt;
}

std::optional<std::string> Replay::step(const Command& command) {
  reply_ = reference_->apply(command);
  if (const std::string other = apply_in_another_year(*twin_, command); other != reply_) {
    return fmt::format("two objects with the same history reply {} and {}. {}", quote(reply_), quote(other),
                       impure_advice);
  }
  const std::string reloaded_reply = reloaded_->machine().apply(command);
  const Appearance reloaded = Appearance::of(reloaded_->machine(), subject_);
  if (std::optional<std::string> wrong = check_state()) {
    return wrong;
  }
  const std::string difference = reloaded_reply == reply_
                                     ? reloaded.difference_from(appearance_)
                                     : fmt::format("replies {} instead of {}", quote(reloaded_reply), quote(reply_));
  if (!difference.empty()) {
    return fmt::format("an object that was saved and loaded just before {}. A field is missing from save() or load()",
                       difference);
  }
  return std::nullopt;
}

// It also makes the object that the next command finds reloaded.
std::optional<std::string> Replay::check_state() {
  appearance_ = Appearance::of(*reference_, subject_);
  if (const std::string other = Appearance::of(*twin_, subject_).difference_from(appearance_); !other.empty()) {
    return fmt::format("one of two objects with the same history {}. {}", other, impure_advice);
  }
  if (subject_.invariant && !subject_.invariant(*reference_)) {
    return "the invariant does not hold";
  }
  std::string block;
  reloaded_ = std::make_unique<LoadedState>(subject_.make);
  const formats::SnapshotSink sink = reloaded_->sink();
  const quorate::Result<std::uint64_t> saved = save_state(*reference_, {}, [&block](ByteView item) { block += item; });
  if (!saved) {
    return saved.error().message;
  }
  (void)sink.block(block);
  if (const quorate::Result<void> loaded = sink.finish(); !loaded) {
    return loaded.error().message;
  }
  const std::string other = Appearance::of(reloaded_->machine(), subject_).difference_from(appearance_);
  if (!other.empty()) {
    return fmt::format("a saved and loaded copy {}. load() does not restore the state that was saved", other);
  }
  return std::nullopt;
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
