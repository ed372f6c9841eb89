#pragma once

// What the examples share. They take their servers from QUORATE_SERVER, and end at the first error.

#include <charconv>
#include <cstdlib>
#include <iostream>
#include <quorate/client.hpp>
#include <string>
#include <string_view>
#include <utility>

namespace zk = quorate::zk;

template <class T>
T must(zk::Result<T> result) {
  if (!result) {
    std::cerr << to_string(result.error()) << std::endl;
    std::_Exit(1);
  }
  return std::move(result).value();
}

inline int number_in(std::string_view argument) {
  int number = 0;
  const auto [end, error] = std::from_chars(argument.data(), argument.data() + argument.size(), number);
  if (error != std::errc() || end != argument.data() + argument.size() || number < 0) {
    std::cerr << '"' << argument << "\" is not a whole number\n";
    std::_Exit(2);
  }
  return number;
}

inline zk::Client connect_to(const char* servers = std::getenv("QUORATE_SERVER")) {
  return must(zk::Client::connect({.servers = servers != nullptr ? servers : "127.0.0.1:2181",
                                   .session_timeout = zk::Duration(4000),
                                   .follow_config = false,
                                   .renew_session = true}));
}

// One whole line at a time, because callbacks print too.
inline void say(const std::string& line) {
  std::cout << line + "\n" << std::flush;
}

inline void wait_for_end_of_input() {
  for (std::string line; std::getline(std::cin, line);) {
  }
}
