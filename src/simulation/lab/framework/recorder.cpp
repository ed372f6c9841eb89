#include "simulation/lab/framework/recorder.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorate::lab {

void Recorder::trace(Id node, std::string_view event, const Fields& fields) const {
  if (is_tracing()) {
    Fields line;
    line.add("us", now()).add("server", node).add("event", event).add("step", step_).append(fields);
    listeners_.trace(line.json());
  }
}

void Recorder::tell(StoryLine::Kind kind, Id node, std::string text) {
  is_liveness_checked_ = is_liveness_checked_ && kind != StoryLine::Kind::fault;
  static constexpr std::array<std::string_view, 6> kinds = {"event",     "detail",  "fault",
                                                            "narration", "picture", "violation"};
  if (is_tracing()) {
    trace(node, "story", Fields().add("kind", kinds.at(std::to_underlying(kind))).add("words", text));
  }
  if (!listeners_.wants_story || story_.size() > story_lines_max) {
    return;
  }
  if (story_.size() == story_lines_max) {
    kind = StoryLine::Kind::narration;
    text = fmt::format("The story is cut off after {} lines.", story_lines_max);
  }
  story_.push_back(StoryLine{.time = now(), .kind = kind, .text = std::move(text)});
}

void Recorder::violate(std::string_view invariant, std::string details) {
  if (std::ranges::find(violations_, invariant, &Violation::invariant) != violations_.end()) {
    return;
  }
  trace(0, "violation", Fields().add("invariant", invariant).add("words", details));
  tell(StoryLine::Kind::violation, 0, fmt::format("VIOLATED {}: {}", invariant, details));
  violations_.push_back(
      Violation{.invariant = std::string(invariant), .details = std::move(details), .time = now(), .step = step_});
}

void Recorder::note_command(std::string_view source, const Words& words, Time delay) const {
  if (wants_commands()) {
    listeners_.command(IssuedCommand{.time = now() + delay, .source = std::string(source), .words = words});
  }
}

void Recorder::note_liveness_check(std::string_view invariant) {
  is_liveness_checked_ = true;
  trace(0, "checked", Fields().add("invariant", invariant));
}

std::uint64_t Recorder::begin_request(bool is_read) {
  operations_.push_back(Operation{.start = now(), .is_read = is_read});
  return ++counters_.requests;
}

bool Recorder::end_request(std::uint64_t id, bool is_ok) {
  if (id == 0 || id > operations_.size() || operations_[id - 1].has_ended) {
    return false;
  }
  Operation& operation = operations_[id - 1];
  operation.has_ended = true;
  counters_.refusals += is_ok ? 0 : 1;
  if (is_ok && operation.is_read) {
    ++counters_.reads;
  } else if (is_ok) {
    ++counters_.commits;
    counters_.commit_latencies.push_back(now() - operation.start);
    const auto later = std::ranges::upper_bound(open_faults_, operation.start);
    for (auto fault = open_faults_.begin(); fault != later; ++fault) {
      counters_.recoveries.push_back(now() - *fault);
    }
    open_faults_.erase(open_faults_.begin(), later);
  }
  return true;
}

void Recorder::note_fault() {
  if (open_faults_.empty() || open_faults_.back() != now()) {
    open_faults_.push_back(now());
  }
}

}  // namespace quorate::lab
