#include "web/site.hpp"

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

namespace quorate::web {
namespace {

net::http::Request with_headers(std::vector<net::http::Field> headers) {
  net::http::Request request;
  request.headers = std::move(headers);
  return request;
}

TEST(Site, OnlyAddressesAndListedNamesAreKnownHosts) {
  const std::vector<std::string> names{"zk1.example"};
  for (const char* host : {"127.0.0.1:8080", "[::1]:8080", "localhost", "LocalHost:1", "ZK1.example:8080"}) {
    EXPECT_TRUE(has_known_host(with_headers({{"host", host}}), names)) << host;
  }
  for (const char* host : {"", ":80", "other.example", "localhost.other.example", "127.0.0.1.example", "[x]", "[::1"}) {
    EXPECT_FALSE(has_known_host(with_headers({{"host", host}}), names)) << host;
  }
  EXPECT_FALSE(has_known_host(with_headers({}), names));
}

TEST(Site, AChangeNeedsJsonAndItsOwnOrigin) {
  const auto is_accepted = [](const char* type, const char* origin) {
    return is_same_origin_json(with_headers({{"host", "localhost:8080"}, {"content-type", type}, {"origin", origin}}));
  };
  EXPECT_TRUE(is_accepted("application/json; charset=utf-8", "http://localhost:8080"));
  EXPECT_FALSE(is_accepted("text/plain; application/json", "http://localhost:8080"));
  EXPECT_FALSE(is_accepted("application/json", "http://localhost:8081"));
  EXPECT_FALSE(is_accepted("application/json", "null"));
  EXPECT_TRUE(is_same_origin_json(with_headers({{"host", "localhost"}, {"content-type", "application/json"}})));
}

}  // namespace
}  // namespace quorate::web
