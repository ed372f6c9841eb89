#include <array>
#include <cerrno>
#include <poll.h>
#include <string_view>
#include <system_error>
#include <unistd.h>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/shell/input.hpp"
#include "programs/cli/shell/words.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::cli::shell {

namespace {

class ScriptInput final : public Input {
 public:
  explicit ScriptInput(Notices& notices) : notices_(notices) {}

  zk::Result<std::optional<std::string>> read_line(const std::string&) override {
    constexpr std::size_t line_bytes_max = 4U << 20;
    while (!has_ended_ && !buffer_.contains('\n')) {
      if (buffer_.size() > line_bytes_max) {
        return zk::error(zk::Code::bad_arguments, "a line of the input is longer than 4 MiB");
      }
      if (const zk::Result<void> read = read_more(); !read) {
        return std::unexpected(read.error());
      }
    }
    if (buffer_.empty()) {
      return std::optional<std::string>();
    }
    std::string line = buffer_.substr(0, buffer_.find('\n'));
    buffer_.erase(0, line.size() + 1);
    if (const zk::Result<void> ends = check_line_ends(line); !ends) {
      return std::unexpected(ends.error());
    }
    return std::optional(std::move(line));
  }

 private:
  static zk::Result<void> unless_temporary(int error_number) {
    if (error_number == EINTR || error_number == EAGAIN) {
      return {};
    }
    return zk::error(zk::Code::system_error,
                     "cannot read standard input: " + std::generic_category().message(error_number));
  }

  zk::Result<void> read_more() {
    std::array<pollfd, 2> sources{{{STDIN_FILENO, POLLIN, 0}, {notices_.descriptor(), POLLIN, 0}}};
    if (::poll(sources.data(), sources.size(), -1) < 0) {
      return unless_temporary(errno);
    }
    if (sources[1].revents != 0) {
      (void)write_stdout(notices_.take());
      (void)flush_stdout();
    }
    if (sources[0].revents == 0) {
      return {};
    }
    std::array<char, 16384> block{};
    const ssize_t count = ::read(STDIN_FILENO, block.data(), block.size());
    if (count < 0) {
      return unless_temporary(errno);
    }
    has_ended_ = count == 0;
    const Result<std::string> text =
        decoder_.decode(std::string_view(block.data(), static_cast<std::size_t>(count)), has_ended_);
    if (!text) {
      return zk::error(zk::Code::bad_arguments, "standard input: " + text.error().message);
    }
    buffer_ += *text;
    return {};
  }

  Notices& notices_;
  TextDecoder decoder_{TextDecoder::LineEnds::line_feeds};
  std::string buffer_;
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<Input> script_input(Notices& notices) {
  return std::make_unique<ScriptInput>(notices);
}

}  // namespace quorate::cli::shell
