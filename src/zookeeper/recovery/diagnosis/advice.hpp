#pragma once

// Turns the next step into instructions for the operator. Nothing here makes a decision.

#include <string>
#include <string_view>
#include <vector>

#include "support/base/json_writer.hpp"
#include "zookeeper/recovery/diagnosis/next_step.hpp"

namespace quorate::recovery {

// How the doctor was called, so that the advice can say how to call it next.
struct Invocation {
  std::string command = "quorate doctor";  // With the flags that name the cluster.
  Statements said{};
  std::string backup_file{};
  std::vector<std::string> report_files{};
  std::vector<formats::RuleStep> backup_rules{};  // The backup's access rules, as the steps that would add them.
};

struct Instruction {
  NodeId server{};  // The server on whose host it is carried out. It is not set for the doctor's own host.
  std::string text{};
  std::string command{};  // A shell command, if there is one.
};

// The reason and the loss may have several lines. One that begins with a blank belongs to a list of commands.
struct Advice {
  std::string_view id{};  // The name of the step's kind.
  std::string reason{};
  std::string loss{};  // It is empty if the step loses nothing.
  std::vector<Instruction> instructions{};
};

[[nodiscard]] Advice advise(const ServerReports& reports, const Step& step, const Invocation& invocation);
// Writes the key "step".
void write_advice(JsonWriter& json, const Advice& advice);

}  // namespace quorate::recovery
