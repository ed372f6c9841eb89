#pragma once

#include <string>
#include <vector>

#include "support/net/http/message.hpp"

namespace quorate::net::http {

// Chooses the handler of a request by its path and method. Paths are opaque text: nothing is normalized, and no path is
// mapped to a file.
class Router {
 public:
  // A `path` that ends in '*' matches every path with that prefix. An exact match wins, then the longest prefix. A GET
  // route also serves HEAD. The method "*" matches every method, and its handler answers 405 by itself.
  void add(std::string method, std::string path, Handler handler);

  // Answers 404 if no route matches the path, and 405 if no matching route accepts the method.
  void route(const Request& request, const Responder& responder) const;

 private:
  struct Route {
    std::string method;
    std::string path;
    Handler handler;
  };
  std::vector<Route> routes_;
};

}  // namespace quorate::net::http
