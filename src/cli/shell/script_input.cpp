#include <array>
#include <cerrno>
#include <poll.h>
#include <system_error>
#include <unistd.h>

#include "cli/connect/terminal.hpp"
#include "cli/shell/input.hpp"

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
      if (!read_more()) {
        return zk::error(zk::Code::system_error,
                         "cannot read standard input: " + std::generic_category().message(errno));
      }
    }
    if (buffer_.empty()) {
      return std::optional<std::string>();
    }
    std::string line = buffer_.substr(0, buffer_.find('\n'));
    buffer_.erase(0, line.size() + 1);
    return std::optional(std::move(line));
  }

 private:
  bool read_more() {
    std::array<pollfd, 2> sources{{{STDIN_FILENO, POLLIN, 0}, {notices_.descriptor(), POLLIN, 0}}};
    if (::poll(sources.data(), sources.size(), -1) < 0) {
      return errno == EINTR;
    }
    if (sources[1].revents != 0) {
      (void)write_stdout(notices_.take());
      (void)flush_stdout();
    }
    if (sources[0].revents == 0) {
      return true;
    }
    std::array<char, 16384> block{};
    const ssize_t count = ::read(STDIN_FILENO, block.data(), block.size());
    if (count < 0) {
      return errno == EINTR || errno == EAGAIN;
    }
    buffer_.append(block.data(), static_cast<std::size_t>(count));
    has_ended_ = count == 0;
    return true;
  }

  Notices& notices_;
  std::string buffer_;
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<Input> script_input(Notices& notices) {
  return std::make_unique<ScriptInput>(notices);
}

}  // namespace quorate::cli::shell
