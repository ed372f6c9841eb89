#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "support/net/http/limits.hpp"
#include "support/net/http/message.hpp"

namespace quorate::net::http {

// Parses one HTTP/1.0 or 1.1 request incrementally, within the size limits. It does no I/O.
class RequestParser {
 public:
  enum class Progress : std::uint8_t { incomplete, complete, refused };
  struct Refusal {
    int status = 400;
    std::string reason;  // It never quotes the client's input.
  };

  explicit RequestParser(const Limits& limits);
  ~RequestParser();

  // Erases what it has parsed from the front of `input`. It may be called again only after `incomplete`.
  Progress parse(std::string& input);
  // Returns true, only once, if the client is waiting for "100 Continue" before it sends the body.
  [[nodiscard]] bool take_expectation();

  // These are valid after parse() has returned `complete`.
  [[nodiscard]] Request& request();
  [[nodiscard]] bool keeps_alive() const;
  [[nodiscard]] bool understands_chunks() const;
  // This is valid after parse() has returned `refused`.
  [[nodiscard]] const Refusal& refusal() const { return refusal_; }

 private:
  class Beast;
  Progress refuse(int status, std::string reason);

  Limits limits_;
  std::unique_ptr<Beast> beast_;
  std::size_t parsed_bytes_ = 0;
  Refusal refusal_;
};

// Returns the standard text of a status, such as "Not Found" for 404.
[[nodiscard]] std::string_view reason_phrase(int status);

}  // namespace quorate::net::http
