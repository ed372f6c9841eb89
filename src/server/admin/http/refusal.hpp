#pragma once

#include <string_view>

namespace quorate::server {

// Why the admin port does not serve a request. The console's API and the commands each put it into their own JSON.
struct HttpRefusal {
  int status = 0;
  std::string_view code;     // A machine-readable code, such as "LoginRequired".
  std::string_view message;  // Must be a string literal.
};

}  // namespace quorate::server
