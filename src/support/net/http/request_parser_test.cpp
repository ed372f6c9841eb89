#include "support/net/http/request_parser.hpp"

#include <cstddef>
#include <gtest/gtest.h>
#include <string>

namespace quorate::net::http {
namespace {

TEST(RequestParser, a_chunked_body_may_arrive_in_pieces_of_any_size) {
  for (const std::string body : {"", "abc"}) {
    for (const std::string trailer : {"", "Name: value\r\n"}) {
      std::string bytes = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
      bytes.append(body.empty() ? "" : "3\r\nabc\r\n").append("0\r\n").append(trailer).append("\r\n");
      for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
        const Limits limits;
        RequestParser parser(limits);
        std::string input;
        RequestParser::Progress progress = RequestParser::Progress::incomplete;
        for (std::size_t at = 0; at < bytes.size(); at += piece) {
          ASSERT_EQ(progress, RequestParser::Progress::incomplete) << "in pieces of " << piece << ": " << bytes;
          input += bytes.substr(at, piece);
          progress = parser.parse(input);
        }
        ASSERT_EQ(progress, RequestParser::Progress::complete) << "in pieces of " << piece << ": " << bytes;
        EXPECT_EQ(parser.request().body, body);
      }
    }
  }
}

}  // namespace
}  // namespace quorate::net::http
