#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "support/base/result.hpp"
#include "support/base/text_encoding.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli {

// A file or pipe that a command reads, in pieces and up to a limit. The name "-" is standard input.
//
// Errors, which name the file: not_found or io if it cannot be read; invalid if it is too large, or is not text.
class InputFile {
 public:
  enum class Content : std::uint8_t {
    bytes,  // Not decoded. Used for the data of a znode.
    text,   // Decoded by TextDecoder.
  };

  // A regular file larger than `bytes_max` is rejected at once. A pipe fails when reading exceeds the limit.
  static Result<InputFile> open(const std::string& file, Content content, std::size_t bytes_max);

  // The next piece, which is empty only at the end.
  Result<std::string> read();
  Result<std::string> read_all();

 private:
  InputFile(net::Descriptor descriptor, std::string name, Content content, std::size_t bytes_max)
      : descriptor_(std::move(descriptor)), name_(std::move(name)), content_(content), bytes_max_(bytes_max) {}

  [[nodiscard]] std::unexpected<Error> too_large() const;

  net::Descriptor descriptor_;
  std::string name_;
  Content content_;
  std::size_t bytes_max_;
  std::size_t bytes_read_ = 0;
  bool has_ended_ = false;
  TextDecoder decoder_{TextDecoder::LineEnds::line_feeds};
};

// Reads a whole text file. Errors: those of InputFile.
Result<std::string> read_text_file(const std::string& file, std::size_t bytes_max);

// The first line of a text file without its line ending, such as a password. Errors: those of InputFile.
Result<std::string> read_first_line(const std::string& file);

}  // namespace quorate::cli
