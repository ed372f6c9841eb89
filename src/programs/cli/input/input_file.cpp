#include "programs/cli/input/input_file.hpp"

#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

namespace quorate::cli {

namespace {

constexpr std::size_t input_piece_bytes = 64U << 10;

std::unexpected<Error> unreadable_input(const std::string& name, int error_number) {
  return failure(error_number == ENOENT ? ErrorCode::not_found : ErrorCode::io,
                 fmt::format("cannot read {}: {}", name, std::generic_category().message(error_number)));
}

}  // namespace

Result<InputFile> InputFile::open(const std::string& file, Content content, std::size_t bytes_max) {
  const bool is_stdin = file == "-";
  const std::string name = is_stdin ? "standard input" : file;
  net::Descriptor descriptor(is_stdin ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                      : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat facts{};
  if (!descriptor.is_open() || ::fstat(descriptor.number(), &facts) != 0) {
    return unreadable_input(name, errno);
  }
  const off_t left = S_ISREG(facts.st_mode) ? facts.st_size - ::lseek(descriptor.number(), 0, SEEK_CUR) : 0;
  InputFile input(std::move(descriptor), name, content, bytes_max);
  if (std::cmp_greater(left, bytes_max)) {
    return input.too_large();
  }
  return input;
}

std::unexpected<Error> InputFile::too_large() const {
  constexpr std::size_t mebibyte = 1U << 20;
  return failure(ErrorCode::invalid, bytes_max_ % mebibyte == 0
                                         ? fmt::format("{} is larger than {} MiB", name_, bytes_max_ / mebibyte)
                                         : fmt::format("{} is larger than {} bytes", name_, bytes_max_));
}

Result<std::string> InputFile::read() {
  while (!has_ended_) {
    std::string bytes(input_piece_bytes, '\0');
    const ssize_t count = ::read(descriptor_.number(), bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR && errno != EAGAIN) {
      return unreadable_input(name_, errno);
    }
    if (count < 0) {  // Another process may have made standard input non-blocking.
      pollfd readable{.fd = descriptor_.number(), .events = POLLIN, .revents = 0};
      (void)::poll(&readable, 1, -1);
      continue;
    }
    bytes.resize(static_cast<std::size_t>(count));
    bytes_read_ += bytes.size();
    has_ended_ = bytes.empty();
    if (bytes_read_ > bytes_max_) {
      return too_large();
    }
    if (content_ == Content::bytes) {
      return bytes;
    }
    Result<std::string> text = decoder_.decode(bytes, has_ended_);
    if (!text) {
      return failure(ErrorCode::invalid, name_ + ": " + text.error().message);
    }
    if (!text->empty()) {
      return text;
    }
  }
  return std::string();
}

Result<std::string> InputFile::read_all() {
  std::string all;
  while (!has_ended_) {
    Result<std::string> piece = read();
    if (!piece) {
      return piece;
    }
    all += *piece;
  }
  return all;
}

Result<std::string> read_text_file(const std::string& file, std::size_t bytes_max) {
  Result<InputFile> input = InputFile::open(file, InputFile::Content::text, bytes_max);
  return input ? input->read_all() : std::unexpected(input.error());
}

Result<std::string> read_first_line(const std::string& file) {
  constexpr std::size_t file_bytes_max = 1U << 20;
  Result<InputFile> input = InputFile::open(file, InputFile::Content::text, file_bytes_max);
  std::string text;
  for (bool has_more = true; has_more && !text.contains('\n');) {
    Result<std::string> piece = input ? input->read() : std::unexpected(input.error());
    if (!piece) {
      return piece;
    }
    has_more = !piece->empty();
    text += *piece;
  }
  return text.substr(0, text.find('\n'));
}

}  // namespace quorate::cli
