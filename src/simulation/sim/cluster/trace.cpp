#include "simulation/sim/cluster/trace.hpp"

#include <fmt/format.h>
#include <iterator>
#include <variant>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/cluster/message_fields.hpp"
#include "simulation/sim/kernel/trace_version.hpp"

namespace quorate::sim {
namespace {

// Returns a JSON string. The simulator generates all texts, so only quotes, backslashes and newlines need escaping.
std::string json_quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') {
      out += '\\';
    }
    out += c == '\n' ? 'n' : c;
  }
  return out + '"';
}

std::string id_fields(Term term, Index index) {
  return fmt::format(R"("term":{},"index":{})", raw(term), raw(index));
}

std::string_view name_of(raft::EntryKind kind) {
  switch (kind) {
    case raft::EntryKind::noop:
      return "noop";
    case raft::EntryKind::command:
      return "command";
    case raft::EntryKind::configuration:
      return "configuration";
  }
  return "?";
}

std::string describe(const formats::StreamId& stream) {
  return fmt::format("{}.{}", raw(stream.server), stream.start);
}

std::string describe(const formats::PeerMessage& message) {
  if (const auto* known = std::get_if<raft::Message>(&message)) {
    return raft::describe(*known);
  }
  if (const auto* writes = std::get_if<formats::StreamWrites>(&message)) {
    return fmt::format("writes term {} of stream {} from {}, {} of them", raw(writes->term), describe(writes->stream),
                       writes->first, writes->commands.size());
  }
  if (const auto* expected = std::get_if<formats::StreamExpected>(&message)) {
    return fmt::format("expected term {} of stream {}: {}", raw(expected->term), describe(expected->stream),
                       expected->number);
  }
  if (const auto* touches = std::get_if<formats::ApplicationMessage>(&message)) {
    return fmt::format("touches term {}, {} sessions", raw(touches->term), touches->bytes.size() / sizeof(SessionId));
  }
  if (const auto* reading = std::get_if<formats::ClockReading>(&message)) {
    return fmt::format("clock {}", raw(reading->wall));
  }
  if (const auto* standing = std::get_if<formats::Standing>(&message)) {
    return fmt::format("standing term {} commit {} last {}:{}", raw(standing->term), raw(standing->commit.index),
                       raw(standing->last.term), raw(standing->last.index));
  }
  const auto& digest = std::get<formats::StateDigest>(message);
  return fmt::format("digest {:016x} at {}", digest.digest, raw(digest.index));
}

std::string_view first_word(std::string_view message) {
  return message.substr(0, message.find(' '));
}

// Returns the JSON fields that the events `send`, `receive` and `lost` share.
std::string message_keys(std::string_view direction, NodeId other, std::string_view message, std::uint32_t id,
                         std::string_view type) {
  return fmt::format(R"("{}":{},"message":{},"id":{},"type":"{}")", direction, raw(other), json_quoted(message), id,
                     type);
}

std::string send_keys(std::uint32_t copy_of, std::string_view fields) {
  return fmt::format(R"({},"fields":{{{}}})", copy_of == 0 ? "" : fmt::format(R"(,"copy_of":{})", copy_of), fields);
}

}  // namespace

void Trace::line(NodeId server, std::string_view what, std::string_view fields) {
  std::string text = fmt::format(R"({{"us":{},"server":{},"event":"{}")", raw(scheduler_.now()), raw(server), what);
  if (!fields.empty()) {
    text += ',';
    text += fields;
  }
  fmt::format_to(std::back_inserter(text), R"(,"step":{}}})", scheduler_.steps());
  sink_(text);
}

void Trace::plan(std::uint64_t seed, std::string_view profile, std::string_view program, unsigned voters,
                 unsigned learners, unsigned spares) {
  if (is_on()) {
    std::string nodes;
    for (unsigned id = 1; id <= voters + learners + spares; ++id) {
      nodes += fmt::format(R"({0}{{"id":{1},"name":"{1}","kind":"server"}})", id == 1 ? "" : ",", id);
    }
    line(NodeId{}, "plan",
         fmt::format(R"("seed":{},"profile":{},"program":{},"voters":{},"learners":{},"spares":{},)"
                     R"("version":{},"source":"sim","nodes":[{}])",
                     seed, json_quoted(profile), json_quoted(program), voters, learners, spares, trace_version, nodes));
  }
}

void Trace::role(NodeId server, raft::Role role, Term term) {
  if (is_on()) {
    line(server, "role", fmt::format(R"("role":"{}","term":{})", raft::describe(role), raw(term)));
  }
}

void Trace::vote(NodeId server, const raft::HardState& state) {
  if (is_on()) {
    line(server, "vote", fmt::format(R"("term":{},"for":{})", raw(state.term), raw(state.vote)));
  }
}

void Trace::propose(NodeId server, raft::LogId entry) {
  if (is_on()) {
    line(server, "propose", id_fields(entry.term, entry.index));
  }
}

void Trace::append(NodeId server, const raft::Entry& entry) {
  if (is_on()) {
    std::string fields = fmt::format(R"({},"kind":"{}","bytes":{})", id_fields(entry.term, entry.index),
                                     name_of(entry.kind), entry.command.size());
    if (entry.kind == raft::EntryKind::configuration) {
      fields += fmt::format(R"(,"members":{})",
                            json_quoted(raft::describe(*formats::decode_configuration(entry.command.view()))));
    }
    line(server, "append", fields);
  }
}

void Trace::durable(NodeId server, Index index) {
  if (is_on()) {
    line(server, "durable", fmt::format(R"("index":{})", raw(index)));
  }
}

void Trace::commit(NodeId server, Index index) {
  if (is_on()) {
    line(server, "commit", fmt::format(R"("index":{})", raw(index)));
  }
}

void Trace::apply(NodeId server, raft::LogId entry) {
  if (is_on()) {
    line(server, "apply", id_fields(entry.term, entry.index));
  }
}

void Trace::answer(NodeId server, raft::LogId entry) {
  if (is_on()) {
    line(server, "answer", id_fields(entry.term, entry.index));
  }
}

std::uint32_t Trace::send(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t copy_of) {
  if (is_on()) {
    line(from, "send",
         message_keys("to", to, describe(message), ++last_message_id_, peer_message_type(message)) +
             send_keys(copy_of, peer_message_fields(message)));
  }
  return last_message_id_;
}

void Trace::receive(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t id) {
  if (is_on()) {
    line(to, "receive", message_keys("from", from, describe(message), id, peer_message_type(message)));
  }
}

void Trace::drop(NodeId from, NodeId to, const formats::PeerMessage& message, std::uint32_t id,
                 std::string_view reason) {
  if (id != 0) {
    line(from, "lost",
         message_keys("to", to, describe(message), id, peer_message_type(message)) + R"(,"reason":)" +
             json_quoted(reason));
  }
}

std::uint32_t Trace::send(NodeId from, NodeId to, std::string_view message, std::uint32_t copy_of) {
  if (is_on()) {
    line(from, "send",
         message_keys("to", to, message, ++last_message_id_, first_word(message)) + send_keys(copy_of, ""));
  }
  return last_message_id_;
}

void Trace::receive(NodeId from, NodeId to, std::string_view message, std::uint32_t id) {
  if (is_on()) {
    line(to, "receive", message_keys("from", from, message, id, first_word(message)));
  }
}

void Trace::drop(NodeId from, NodeId to, std::string_view message, std::uint32_t id, std::string_view reason) {
  if (id != 0) {
    line(from, "lost",
         message_keys("to", to, message, id, first_word(message)) + R"(,"reason":)" + json_quoted(reason));
  }
}

void Trace::lose(NodeId from, NodeId to) {
  if (is_on()) {
    line(from, "lost", fmt::format(R"("to":{})", raw(to)));
  }
}

void Trace::state(NodeId server, std::string_view fields) {
  if (is_on()) {
    line(server, "state", fmt::format(R"("state":{{{}}})", fields));
  }
}

void Trace::bootstrap_state(NodeId server, bool is_up, std::string_view disk) {
  state(server,
        fmt::format(R"("status":"{}","role":"","disk":{},"timers":[])", is_up ? "up" : "down", json_quoted(disk)));
}

void Trace::link(NodeId from, NodeId to, bool is_cut) {
  if (is_on()) {
    line(from, is_cut ? "cut" : "mend", fmt::format(R"("to":{})", raw(to)));
  }
}

void Trace::event(NodeId server, std::string_view what, std::string_view words) {
  if (is_on()) {
    line(server, what, words.empty() ? std::string() : fmt::format(R"("words":{})", json_quoted(words)));
  }
}

void RecentLines::add(std::string_view line) {
  if (lines_.size() == lines_max_) {
    lines_.pop_front();
  }
  lines_.emplace_back(line);
}

}  // namespace quorate::sim
