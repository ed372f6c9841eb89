#include "support/web/site.hpp"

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

using Headers = std::vector<net::http::Field>;

TEST(Site, BrowsersAreToldFromToolsAndAreNotOfferedBasic) {
  for (const Headers& browser : {Headers{{"user-agent", "Mozilla/5.0 (X11; Linux x86_64)"}},
                                 Headers{{"sec-fetch-site", "same-origin"}, {"sec-fetch-mode", "cors"}},
                                 Headers{{"upgrade-insecure-requests", "1"}}, Headers{{"origin", "null"}},
                                 Headers{{"referer", "http://other.example/"}}}) {
    const net::http::Request request = with_headers(browser);
    EXPECT_TRUE(is_from_browser(request) && may_be_from_browser(request)) << browser.front().value;
    ASSERT_EQ(login_challenges(request).size(), 1U);
    EXPECT_TRUE(login_challenges(request).front().starts_with("Bearer "));
  }
  for (const Headers& tool : {Headers{{"user-agent", "curl/8.5.0"}}, Headers{{"user-agent", "Prometheus/2.53.0"}},
                              Headers{{"user-agent", "Mozilla/5.0 (Windows NT 10.0; en-US) WindowsPowerShell/5.1"}},
                              Headers{{"user-agent", "node"}, {"accept-language", "*"}, {"sec-fetch-mode", "cors"}},
                              Headers{{"host", "zk.example"}}}) {
    EXPECT_FALSE(may_be_from_browser(with_headers(tool))) << tool.front().value;
    EXPECT_TRUE(login_challenges(with_headers(tool)).front().starts_with("Basic realm="));
  }
}

TEST(Site, AGetWithALanguageMayComeFromAPageOrAProgram) {
  for (const char* language : {"*", "en-US,en;q=0.5", ""}) {
    net::http::Request request = with_headers({{"user-agent", "Deno/2.8.0"}, {"accept-language", language}});
    request.method = "GET";
    EXPECT_FALSE(is_from_browser(request));
    EXPECT_TRUE(may_be_from_browser(request));
    request.method = "POST";
    EXPECT_FALSE(may_be_from_browser(request));
  }
}

TEST(Site, APageWithItsOwnUserAgentIsToldFromDeno) {
  const auto is_page = [](Headers headers) {
    headers.push_back({"user-agent", "Deno/2.8.0"});
    return looks_like_page(with_headers(headers));
  };
  EXPECT_TRUE(is_page({{"accept-language", "*"}, {"accept-encoding", "gzip, deflate"}}));
  EXPECT_TRUE(is_page({{"accept-language", "*"}, {"accept-encoding", "identity"}, {"range", "bytes=0-"}}));
  EXPECT_TRUE(is_page({{"origin", "null"}}));
  EXPECT_FALSE(is_page({{"accept-language", "*"}, {"accept-encoding", "gzip,br"}}));
  EXPECT_FALSE(is_page({{"accept-encoding", "gzip, deflate"}}));
  EXPECT_FALSE(is_page({{"accept-language", "*"}, {"accept-encoding", "gzip, deflate"}, {"sec-fetch-mode", "cors"}}));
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
