#include <algorithm>
#include <array>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <fmt/format.h>
#include <histedit.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/shell/input.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::cli::shell {

namespace {

constexpr int history_entries_max = 1000;
constexpr std::size_t listed_candidates_max = 200;

std::string history_file() {
  if (const char* const named = std::getenv("QUORATE_HISTORY")) {
    return named;
  }
  const char* const home = std::getenv("HOME");
  return home == nullptr ? "" : std::string(home) + "/.quorate_history";
}

// libedit reads its keys through read_key(), which also waits for watch events and signals. That keeps all output on
// one thread, and lets the line that is being typed be drawn again below an event.
class TerminalInput final : public Input, private Immovable {
 public:
  TerminalInput(Notices& notices, Completer completer) : notices_(notices), completer_(std::move(completer)) {
    (void)std::setlocale(LC_CTYPE, "C.UTF-8");  // Paths are UTF-8. In the C locale, libedit would drop non-ASCII input.
    editor_ = el_init("quorate", stdin, stdout, stderr);
    HistEvent event{};
    ::history(history_, &event, H_SETSIZE, history_entries_max);
    ::history(history_, &event, H_SETUNIQUE, 1);
    ::history(history_, &event, H_LOAD, history_file_.c_str());
    el_set(editor_, EL_CLIENTDATA, this);
    el_set(editor_, EL_EDITOR, "emacs");
    el_set(editor_, EL_HIST, ::history, history_);
    el_set(editor_, EL_PROMPT, +[](EditLine* editor) { return of(editor).prompt_.data(); });
    el_set(editor_, EL_GETCFN, +[](EditLine* editor, wchar_t* key) { return of(editor).read_key(*key); });
    el_set(
        editor_, EL_ADDFN, "complete", "Complete a command or a path",
        +[](EditLine* editor, int) { return of(editor).complete(); });
    el_set(editor_, EL_BIND, "^I", "complete", nullptr);
    el_set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
    el_set(editor_, EL_BIND, "^W", "ed-delete-prev-word", nullptr);
    el_set(editor_, EL_BIND, "\\e[3~", "ed-delete-next-char", nullptr);
    sigemptyset(&signals_);
    for (const int number : {SIGINT, SIGTERM, SIGWINCH, SIGCONT}) {
      sigaddset(&signals_, number);
    }
    signal_descriptor_ = ::signalfd(-1, &signals_, SFD_CLOEXEC | SFD_NONBLOCK);
  }
  ~TerminalInput() override {
    ::close(signal_descriptor_);
    el_end(editor_);
    history_end(history_);
  }

  zk::Result<std::optional<std::string>> read_line(const std::string& prompt) override {
    prompt_ = prompt;
    is_interrupted_ = false;
    // Block the signals only while a line is being read, so that Ctrl-C can still interrupt a long command.
    sigset_t before{};
    ::pthread_sigmask(SIG_BLOCK, &signals_, &before);
    el_resize(editor_);
    // Enter raw mode before the prompt appears, so that the terminal does not echo the first keys.
    el_set(editor_, EL_PREP_TERM, 1);
    int count = 0;
    const char* const typed = el_gets(editor_, &count);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (typed == nullptr) {
      print_line(is_interrupted_ ? "^C" : "");
      return is_interrupted_ ? std::optional<std::string>("") : std::optional<std::string>();
    }
    std::string line = typed;
    if (line.ends_with('\n')) {
      line.pop_back();
    }
    remember(line);
    return std::optional(std::move(line));
  }

 private:
  static TerminalInput& of(EditLine* editor) {
    void* self = nullptr;
    el_get(editor, EL_CLIENTDATA, &self);
    return *static_cast<TerminalInput*>(self);
  }

  void remember(const std::string& line) {
    if (line.find_first_not_of(" \t") == std::string::npos) {
      return;
    }
    if (line.contains("addauth")) {  // Keep passwords out of the history file.
      return;
    }
    HistEvent event{};
    ::history(history_, &event, H_ENTER, line.c_str());
    if (!history_file_.empty()) {
      ::history(history_, &event, H_SAVE, history_file_.c_str());  // libedit makes the file private to its owner.
    }
  }

  // libedit's input callback. Returns 1 after storing a key, or 0 to end the input.
  int read_key(wchar_t& key) {
    std::mbstate_t state{};
    while (true) {
      std::array<pollfd, 3> sources{
          {{STDIN_FILENO, POLLIN, 0}, {notices_.descriptor(), POLLIN, 0}, {signal_descriptor_, POLLIN, 0}}};
      if (::poll(sources.data(), sources.size(), -1) < 0 && errno != EINTR) {
        return 0;
      }
      if (sources[2].revents != 0 && !take_signal()) {
        return 0;
      }
      if (sources[1].revents != 0) {
        print_above(notices_.take());
      }
      if (sources[0].revents == 0) {
        continue;
      }
      char byte = 0;
      if (::read(STDIN_FILENO, &byte, 1) != 1) {
        return 0;
      }
      const std::size_t decoded = std::mbrtowc(&key, &byte, 1, &state);
      if (decoded <= 1) {
        return 1;
      }
      if (decoded == static_cast<std::size_t>(-1)) {
        state = {};
      }
    }
  }

  // Handles a pending signal. Returns whether to continue reading the line.
  bool take_signal() {
    signalfd_siginfo info{};
    if (::read(signal_descriptor_, &info, sizeof info) <= 0) {
      return true;
    }
    is_interrupted_ = info.ssi_signo == SIGINT;
    if (info.ssi_signo == SIGWINCH) {
      el_resize(editor_);
    } else if (info.ssi_signo == SIGCONT) {
      // Set up the terminal again, because the parent shell reset it while this process was suspended.
      el_set(editor_, EL_PREP_TERM, 0);
      el_set(editor_, EL_PREP_TERM, 1);
      el_set(editor_, EL_REFRESH);
    }
    return info.ssi_signo != SIGINT && info.ssi_signo != SIGTERM;
  }

  void print_above(const std::string& text) {
    (void)write_stdout(text);
    el_set(editor_, EL_REFRESH);
  }

  unsigned char complete() {
    const LineInfo* const line = el_line(editor_);
    const PartialWord word = last_word(std::string_view(line->buffer, line->cursor));
    const std::string typed(line->cursor - word.length, line->cursor);
    const std::vector<std::string> candidates = completer_(word);
    const std::string completed = completed_word(candidates);
    if (candidates.empty()) {
      return CC_REFRESH_BEEP;
    }
    if (completed != typed && !completed.empty() && escape_controls(completed) == completed) {
      const auto starts_character = [](char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U; };
      el_deletestr(editor_, static_cast<int>(std::ranges::count_if(typed, starts_character)));
      el_insertstr(editor_, completed.c_str());
      return CC_REFRESH;
    }
    // The length of the parent path, or 0 if there is no slash.
    const std::size_t directory = word.text.rfind('/') + 1;
    std::string list = "\n";
    for (std::size_t at = 0; at < std::min(candidates.size(), listed_candidates_max); ++at) {
      list += name_for_stdout(candidates[at].substr(directory)) + "  ";
    }
    if (candidates.size() > listed_candidates_max) {
      list += fmt::format("and {} more", candidates.size() - listed_candidates_max);
    }
    print_above(list + "\n");
    return CC_NORM;
  }

  Notices& notices_;
  Completer completer_;
  std::string history_file_ = history_file();
  History* history_ = history_init();
  EditLine* editor_ = nullptr;
  std::string prompt_;
  sigset_t signals_{};
  int signal_descriptor_ = -1;
  bool is_interrupted_ = false;
};

}  // namespace

std::unique_ptr<Input> terminal_input(Notices& notices, Completer completer) {
  return std::make_unique<TerminalInput>(notices, std::move(completer));
}

}  // namespace quorate::cli::shell
