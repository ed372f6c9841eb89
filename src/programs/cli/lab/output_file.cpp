#include "programs/cli/lab/output_file.hpp"

#include <cerrno>
#include <cstring>
#include <fmt/format.h>

#include "simulation/lab/framework/words.hpp"

namespace quorate::cli {

void LabOutputFile::write(std::string_view text) {
  if (file_ == nullptr && error_ == 0) {
    file_.reset(std::fopen(path_.c_str(), "wb"));
  }
  if (error_ == 0 && (file_ == nullptr || std::fwrite(text.data(), 1, text.size(), file_.get()) != text.size())) {
    error_ = errno;
  }
}

Result<void> LabOutputFile::close() {
  if (file_ != nullptr && std::fclose(file_.release()) != 0 && error_ == 0) {
    error_ = errno;
  }
  return error_ == 0 ? Result<void>() : lab::invalid(fmt::format("cannot write {}: {}", path_, std::strerror(error_)));
}

void LabOutputFile::Close::operator()(std::FILE* file) const {
  std::fclose(file);
}

}  // namespace quorate::cli
