#include "programs/cli/sim_words.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace quorate::cli {

namespace {

using nlohmann::json;

// The text for an event that needs no special formatting. The event's "words" field, if any, is appended.
struct Phrase {
  std::string_view event;
  std::string_view words;
};
constexpr std::array phrases{
    Phrase{"start", "starts"},
    Phrase{"kill", "is killed"},
    Phrase{"power", "loses power"},
    Phrase{"pause", "is paused"},
    Phrase{"wipe", "loses its disk"},
    Phrase{"rot", "has a file corrupted"},
    Phrase{"damage", "finds damage"},
    Phrase{"refuses", "refuses to start"},
    Phrase{"exits", "exits"},
    Phrase{"gone", "detects the process exit of server"},
    Phrase{"snapshot", "snapshot"},
    Phrase{"install", "installs"},
    Phrase{"members", "a membership change ends"},
    Phrase{"fault", "fault"},
    Phrase{"spared", "has no target for the fault"},
    Phrase{"over", "recovers from"},
    Phrase{"amid", "is hit by a fault during"},
    Phrase{"lasting", "is outside the healed quorum, and"},
    Phrase{"copy", "is started with a copy"},
    Phrase{"heal", "everything is healed"},
    Phrase{"store", "has on its disk"},
    Phrase{"report", "logs"},
};

std::uint64_t number(const json& line, const char* field) {
  return line.value(field, std::uint64_t{0});
}

std::string text(const json& line, const char* field) {
  return line.value(field, std::string());
}

std::string id(const json& line) {
  return fmt::format("{}.{}", number(line, "term"), number(line, "index"));
}

std::string what_happened(const json& line) {
  const std::string event = text(line, "event");
  if (event == "role") {
    return fmt::format("is {} in term {}", text(line, "role"), number(line, "term"));
  }
  if (event == "vote") {
    return number(line, "for") == 0
               ? fmt::format("writes term {}", number(line, "term"))
               : fmt::format("writes term {} and a vote for server {}", number(line, "term"), number(line, "for"));
  }
  if (event == "append") {
    return fmt::format("appends {}, a {} of {} bytes{}{}", id(line), text(line, "kind"), number(line, "bytes"),
                       line.contains("members") ? ": " : "", text(line, "members"));
  }
  if (event == "durable") {
    return fmt::format("has flushed up to {}", number(line, "index"));
  }
  if (event == "commit") {
    return fmt::format("commits up to {}", number(line, "index"));
  }
  if (event == "propose") {
    return "proposes " + id(line);
  }
  if (event == "apply") {
    return "applies " + id(line);
  }
  if (event == "answer" && line.contains("index")) {  // In the replica program, the event has "words" instead.
    return "answers for " + id(line);
  }
  if (event == "send") {
    return fmt::format("sends to server {}: {}", number(line, "to"), text(line, "message"));
  }
  if (event == "receive") {
    return fmt::format("receives from server {}: {}", number(line, "from"), text(line, "message"));
  }
  if (event == "lost") {
    return line.contains("message")
               ? fmt::format("loses a message to server {}: {}", number(line, "to"), text(line, "message"))
               : fmt::format("loses its link to server {}", number(line, "to"));
  }
  if (event == "cut" || event == "mend") {
    return fmt::format("can{} reach server {}", event == "cut" ? "not" : " again", number(line, "to"));
  }
  const auto* const phrase = std::ranges::find(phrases, event, &Phrase::event);
  std::string words(phrase == phrases.end() ? std::string_view(event) : phrase->words);
  if (line.contains("words")) {
    constexpr std::array sentences{"gone", "snapshot", "spared", "over", "amid", "lasting", "copy"};
    words += std::ranges::find(sentences, event) != sentences.end() ? " " : ": ";
    words += text(line, "words");
  }
  return words;
}

}  // namespace

std::string in_words(std::string_view trace_line) {
  const json line = json::parse(trace_line, nullptr, false);
  if (!line.is_object() || !line.contains("us")) {
    return std::string(trace_line);
  }
  const std::uint64_t microseconds = number(line, "us");
  const std::uint64_t server = number(line, "server");
  return fmt::format("{:>5}.{:06} s  {}  {}", microseconds / 1'000'000, microseconds % 1'000'000,
                     server == 0 ? "         " : fmt::format("server {:<2}", server), what_happened(line));
}

}  // namespace quorate::cli
