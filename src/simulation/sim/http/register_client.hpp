#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "simulation/sim/http/http_stage.hpp"
#include "simulation/sim/http/register_checker.hpp"
#include "support/base/json_writer.hpp"

namespace quorate::sim {

// A program that reads and writes the shared registers over HTTP, one call at a time, with default parameters and
// numbered writes. It soon gives up on a server. It then repeats the write at any server, or goes on with its next one.
// Once the run is over, it must complete one more write and one more listing.
class RegisterClient {
 public:
  RegisterClient(HttpStage& stage, RegisterChecker& checker, unsigned number, Prng prng);

  // Describes what it has yet to do, or returns an empty string once it has closed its last session.
  [[nodiscard]] std::string what_waits() const;

 private:
  using OnAnswer = void (RegisterClient::*)(const HttpAnswer&);

  void open();
  void on_opened(const HttpAnswer& answer);
  void think();
  void choose_call();
  void close();
  void on_closed(const HttpAnswer& answer);

  void read(bool waits);
  void on_read(const HttpAnswer& answer);
  void list();
  void ask_for_page(const std::string& after);
  void on_page(const HttpAnswer& answer);
  void end_listing();
  void note_read(std::size_t which, const std::optional<SeenZnode>& znode, MonoTime returned);

  void put();
  void on_put(const HttpAnswer& answer);
  void compare_and_set();
  void on_compared(const HttpAnswer& answer);
  void beat();
  void on_beat(const HttpAnswer& answer);
  // `next` gets only an answer with status 200.
  void begin_write(std::string_view route, JsonWriter body, OnAnswer next);
  void on_write_answer(const HttpAnswer& answer);

  void ask(HttpRequest request, OnAnswer next);
  [[nodiscard]] ClientId id() const { return ClientId{(abandoned_ * 1000) + number_}; }
  [[nodiscard]] std::string_view path() const { return register_paths.at(which_); }
  [[nodiscard]] std::string beat_path() const;
  [[nodiscard]] MonoTime now() const { return stage_.around.scheduler.now(); }

  HttpStage& stage_;
  RegisterChecker& checker_;
  const unsigned number_;
  Prng prng_;
  const std::int64_t timeout_ms_;  // How long it waits for an answer.
  std::string token_;
  std::int64_t session_ = 0;
  std::int64_t sequence_ = 0;
  std::uint64_t abandoned_ = 0;  // After each write that it abandons, it has a new id in the history.
  std::array<std::optional<SeenZnode>, register_paths.size()> known_;
  std::array<std::string, register_paths.size()> tags_;
  std::array<std::optional<SeenZnode>, register_paths.size()> tagged_;  // The states that had these tags.
  bool has_written_last_ = false;
  bool has_listed_last_ = false;
  bool has_closed_ = false;

  // The call in progress.
  std::size_t which_ = 0;
  MonoTime invoked_{};
  std::int64_t value_ = 0;
  History::Position position_ = 0;
  HttpRequest write_;
  OnAnswer on_written_ = nullptr;
  SeenZnodes listed_;
  std::optional<Zxid> listed_zxid_;
  MonoTime first_page_at_{};
};

}  // namespace quorate::sim
