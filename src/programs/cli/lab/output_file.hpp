#pragma once

#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "support/base/result.hpp"

namespace quorate::cli {

// A file that is not created until the first write, so that a run that fails to start overwrites nothing.
class LabOutputFile {
 public:
  explicit LabOutputFile(std::string path) : path_(std::move(path)) {}

  void write(std::string_view text);
  // Reports the first error of any write.
  Result<void> close();

 private:
  struct Close {
    void operator()(std::FILE* file) const;
  };

  std::string path_;
  std::unique_ptr<std::FILE, Close> file_;
  int error_ = 0;
};

}  // namespace quorate::cli
