#pragma once

// A key-value store with compare-and-set. Keys and values are words without spaces.
//   set KEY VALUE            replies "ok"
//   cas KEY EXPECTED VALUE   replies "ok", or "is CURRENT". A key that was never set has the value "-".

#include <map>
#include <quorate/rsm/state_machine.hpp>
#include <sstream>
#include <string>

namespace rsm = quorate::rsm;

struct Store : rsm::StateMachine {
  std::map<std::string, std::string> values;  // Ordered, so that equal stores save equal records.

  [[nodiscard]] std::string get(const std::string& key) const { return values.contains(key) ? values.at(key) : "-"; }

  std::string apply(const rsm::Command& command) override {
    std::istringstream words{std::string(command.bytes)};
    std::string verb;
    std::string key;
    std::string expected;
    std::string value;
    words >> verb >> key;
    if (verb == "cas") {
      words >> expected;
    }
    if (!(words >> value) || (verb != "set" && verb != "cas")) {
      return "bad command";
    }
    if (verb == "cas" && get(key) != expected) {
      return "is " + get(key);
    }
    values[key] = value;
    return "ok";
  }

  void save(rsm::RecordWriter& out) const override {
    for (const auto& [key, value] : values) {
      out.write(key);
      out.write(value);
    }
  }

  rsm::Result<void> load(rsm::RecordReader& in) override {
    while (!in.at_end()) {
      const std::string key = in.read();
      values[key] = in.read();
    }
    return {};
  }
};
