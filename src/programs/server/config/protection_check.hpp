#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"

namespace quorate::server {

// Makes sure that every line that asks for a protection takes effect. It collects the lines that concern a setting with
// a Protection, and compares each with the final value. A line can fail to take effect because its key or value is
// misspelled, because it became part of another line, or because a later line overrides it.
class ProtectionCheck {
 public:
  // Records a line or flag that gives a setting its value.
  void note_setting(const Setting& setting, const GivenValue& value, bool is_flag);
  // Records a line or flag whose key is ignored.
  void note_ignored(const std::string& key, const GivenValue& value);
  // Searches a value for another setting's line, which a missing line break or a trailing backslash may have joined to
  // it.
  void note_value(const std::string& key, const GivenValue& value);

  // Adds an error for each line that is not in force, up to `errors_max`, in place of the warnings about it. Call it
  // once `reading.config` is complete.
  void finish(const GivenValues& values, std::size_t errors_max, ConfigReading& reading) const;

 private:
  enum class Source : std::uint8_t { file, flag, ignored_key, other_value };
  struct Line {
    const Setting* setting = nullptr;
    std::string key;  // As written.
    GivenValue value;
    Source source = Source::file;
  };

  // Describes what is wrong with `line`, or returns "". `last` is the line that gives the setting its value, or null.
  [[nodiscard]] static std::string fault_of(const Line& line, const Line* last, const GivenValues& values,
                                            const Config& config);

  std::vector<Line> lines_;
};

}  // namespace quorate::server
