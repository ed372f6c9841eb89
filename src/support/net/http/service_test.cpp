// The HTTP service over loopback, with a client that sends raw bytes.

#include "support/net/http/service.hpp"

#include <array>
#include <atomic>
#include <future>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <sys/socket.h>
#include <thread>
#include <utility>

#include "support/net/http/router.hpp"
#include "support/net/rate_limiter.hpp"

namespace quorate::net::http {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class RawHttpClient {
 public:
  explicit RawHttpClient(const Address& address) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const timeval timeout{.tv_sec = 60, .tv_usec = 0};
    EXPECT_EQ(::setsockopt(socket_.number(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)), 0);
    EXPECT_EQ(::connect(socket_.number(), address.data(), address.size()), 0);
  }
  RawHttpClient& send(std::string_view bytes) {
    (void)::send(socket_.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return *this;
  }
  // Reads until the input ends with `end`, or until the connection ends. A reset appends "<reset>".
  std::string read(std::string_view end = {}) {
    std::string all;
    std::array<char, 65536> bytes{};
    while (end.empty() || !all.ends_with(end)) {
      const ssize_t got = ::recv(socket_.number(), bytes.data(), bytes.size(), 0);
      if (got <= 0) {
        return got == 0 ? all : all + (errno == ECONNRESET ? "<reset>" : "<timeout>");
      }
      all.append(bytes.data(), static_cast<std::size_t>(got));
    }
    return all;
  }

 private:
  Descriptor socket_;
};

class HttpService : public ::testing::Test {
 protected:
  void SetUp() override {
    router_.add("GET", "/echo/*", [](const Request& request, const Responder& responder) {
      responder.send(text_response(200, request.path + "|" + std::string(request.parameter("q").value_or("-")) + "."));
    });
    router_.add("POST", "/body", [](const Request& request, const Responder& responder) {
      responder.send(text_response(200, "[" + request.body + "]"));
    });
  }
  void TearDown() override {
    service_->stop();
    thread_.join();
  }
  void start(Limits limits = {.request_ms = 60'000}) {
    service_ = std::make_unique<Service>(limits, [this](std::string_view, std::string_view) { ++complaints_; });
    Result<Listener> listener = Listener::open(resolve("127.0.0.1", 0)->front(), 16);
    address_ = listener->address();
    const auto route = [this](const Request& request, const Responder& responder) {
      router_.route(request, responder);
    };
    EXPECT_TRUE(service_->serve(std::move(*listener), {.handler = route}));
    thread_ = std::thread([this] { service_->run(); });
  }
  std::string exchange(std::string_view bytes) { return RawHttpClient(address_).send(bytes).read(); }

  Router router_;
  std::unique_ptr<Service> service_;
  Address address_;
  std::atomic<int> complaints_{0};
  std::thread thread_;
};

TEST_F(HttpService, pipelined_requests_are_answered_in_order_on_one_connection) {
  start();
  const std::string all = exchange(
      "GET /echo/a%20b?x&q=1+%2B HTTP/1.1\r\n\r\nHEAD /echo/head HTTP/1.1\r\n\r\nGET /none HTTP/1.1\r\n\r\n"
      "GET /body HTTP/1.1\r\n\r\nPOST /body HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
      "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n");
  std::size_t at = 0;
  for (const char* part : {"/echo/a b|1 +.", "Content-Length: 13\r\n\r\nHTTP/1.1 404", "405", "Allow: POST", "[abc]"}) {
    at = all.find(part, at);
    ASSERT_NE(at, std::string::npos) << part << " in " << all;
  }
  EXPECT_EQ(complaints_, 0);
}

TEST(HttpHead, has_the_date_in_the_form_of_rfc_9110) {
  EXPECT_THAT(format_head({}, "", true, WallTime{784'111'777'999}),
              HasSubstr("\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n"));
}

TEST_F(HttpService, a_client_that_expects_100_is_told_to_continue) {
  start();
  RawHttpClient client(address_);
  client.send("POST /body HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(client.read("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_THAT(client.send("ok").read("]"), EndsWith("[ok]"));
}

TEST_F(HttpService, bad_input_gets_its_status_and_closes_that_connection) {
  start({.header_bytes_max = 200, .body_bytes_max = 10, .request_ms = 60'000});
  const std::string filler(300, 'a');
  const std::vector<std::pair<std::string, const char*>> cases = {
      {"nonsense\r\n\r\n", "400"},
      {"GET /%zz HTTP/1.1\r\n\r\n", "400"},
      {"GET /%00 HTTP/1.1\r\n\r\n", "400"},
      {"POST /body HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n", "400"},
      {"POST /body HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab", "400"},
      {"GET /" + filler, "431"},
      {"GET / HTTP/1.1\r\nA: " + filler + "\r\n\r\n", "431"},
      {"POST /body HTTP/1.1\r\nContent-Length: 11\r\n\r\n", "413"},
      {"POST /body HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nabcdef\r\n6\r\nabcdef\r\n", "413"}};
  for (const auto& [bytes, status] : cases) {
    EXPECT_THAT(exchange(bytes), StartsWith(std::string("HTTP/1.1 ") + status)) << bytes;
  }
  EXPECT_EQ(complaints_, static_cast<int>(cases.size()));
  EXPECT_THAT(exchange("GET /echo/ HTTP/1.0\r\n\r\n"), EndsWith("/echo/|-."));
}

TEST_F(HttpService, slow_requests_and_idle_connections_time_out) {
  start({.request_ms = 50, .idle_ms = 50});
  // Under load the deadline may pass before the first byte is sent; then there is nothing to answer.
  EXPECT_THAT(exchange("GET /echo/ HTT"), ::testing::AnyOf(StartsWith("HTTP/1.1 408"), "", "<reset>"));
  EXPECT_THAT(exchange("GET /echo/ HTTP/1.1\r\n\r\n"), Not(HasSubstr("<timeout>")));
}

TEST_F(HttpService, an_answer_may_come_later_from_another_thread) {
  std::promise<Responder> kept;
  router_.add("GET", "/later", [&kept](const Request&, const Responder& responder) { kept.set_value(responder); });
  router_.add("GET", "/never", [](const Request&, const Responder&) {});
  start();
  RawHttpClient waiting(address_);
  waiting.send("GET /later HTTP/1.0\r\n\r\n");
  const Responder responder = kept.get_future().get();
  EXPECT_THAT(exchange("GET /never HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  responder.send({.headers = {{.name = "A", .value = "x\r\nB: y"}}, .body = "first"});
  responder.send({.body = "second"});
  EXPECT_THAT(waiting.read(), EndsWith("A: x  B: y\r\nContent-Length: 5\r\n\r\nfirst"));
}

TEST_F(HttpService, a_handler_that_takes_too_long_gets_503) {
  std::promise<Responder> kept;
  router_.add("GET", "/later", [&kept](const Request&, const Responder& responder) { kept.set_value(responder); });
  start({.request_ms = 60'000, .answer_ms = 20});
  EXPECT_THAT(exchange("GET /later HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  kept.get_future().get().send({});
}

TEST_F(HttpService, a_post_without_an_answer_has_an_unknown_outcome) {
  std::promise<Responder> kept;
  router_.add("POST", "/later", [&kept](const Request&, const Responder& responder) { kept.set_value(responder); });
  router_.add("POST", "/never", [](const Request&, const Responder&) {});
  start({.request_ms = 60'000, .answer_ms = 20});
  EXPECT_THAT(exchange("POST /later HTTP/1.1\r\nContent-Length: 0\r\n\r\n"), StartsWith("HTTP/1.1 424"));
  EXPECT_THAT(exchange("POST /never HTTP/1.1\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"),
              StartsWith("HTTP/1.1 424"));
  kept.get_future().get().send({});
}

TEST_F(HttpService, a_handler_that_has_made_progress_gets_more_time) {
  std::vector<Responder> kept;
  router_.add("GET", "/later", [&kept](const Request&, const Responder& responder) {
    responder.note_progress();
    kept.push_back(responder);
  });
  start({.request_ms = 60'000, .answer_ms = 20});
  EXPECT_THAT(exchange("GET /later HTTP/1.1\r\nPrefer: processing\r\n\r\n"),
              StartsWith("HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 503"));
  EXPECT_THAT(exchange("GET /later HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
}

TEST_F(HttpService, streams_are_framed_and_an_incomplete_one_is_reset) {
  const auto add = [this](const char* path, std::size_t piece_bytes, std::optional<std::uint64_t> length, bool ends) {
    router_.add("GET", path, [=](const Request&, const Responder& responder) {
      const auto stream = [=, left = 2](const BodySink& sink) mutable {
        if (left > 0 || ends) {
          sink.send(std::string(left-- > 0 ? piece_bytes : 0, 'x'));
        }
      };
      responder.send({.stream = stream, .stream_bytes = length});
    });
  };
  add("/chunked", 16, std::nullopt, true);
  add("/large", 6U << 20, 12U << 20, true);
  add("/short", 1, 3, true);
  add("/abandoned", 1, std::nullopt, false);
  start();
  const std::string chunk = "10\r\n" + std::string(16, 'x') + "\r\n";
  EXPECT_THAT(exchange("GET /chunked HTTP/1.1\r\nConnection: close\r\n\r\n"), EndsWith(chunk + chunk + "0\r\n\r\n"));
  EXPECT_THAT(exchange("GET /chunked HTTP/1.0\r\n\r\n"), EndsWith("\r\n\r\n" + std::string(32, 'x')));
  const std::string large = exchange("GET /large HTTP/1.0\r\n\r\n");
  EXPECT_EQ(large.size() - large.find("\r\n\r\n") - 4, 12U << 20);
  EXPECT_THAT(exchange("GET /short HTTP/1.1\r\n\r\n"), EndsWith("<reset>"));
  EXPECT_THAT(exchange("GET /abandoned HTTP/1.0\r\n\r\n"), EndsWith("<reset>"));
}

TEST_F(HttpService, a_new_connection_replaces_the_longest_idle_one) {
  start({.request_ms = 60'000, .connections_max = 2});
  RawHttpClient oldest(address_);
  RawHttpClient newer(address_);
  EXPECT_THAT(newer.send("GET /echo/ HTTP/1.1\r\n\r\n").read("|-."), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(exchange("GET /echo/ HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  EXPECT_EQ(oldest.read(), "");
  EXPECT_THAT(newer.send("GET /echo/ HTTP/1.0\r\n\r\n").read(), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpService, only_a_few_connections_may_hold_large_requests) {
  start({.request_ms = 60'000, .connections_max = 1, .long_polls_max = 8, .held_bytes_max = 150'000});
  const std::string head = "POST /body HTTP/1.0\r\nContent-Length: 100001\r\n\r\n" + std::string(100'000, 'x');
  RawHttpClient idle(address_);
  RawHttpClient older(address_);
  older.send(head);
  EXPECT_THAT(exchange("GET /echo/ HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  RawHttpClient newer(address_);
  newer.send(head);
  EXPECT_THAT(older.read(), Not(HasSubstr("<timeout>")));
  EXPECT_THAT(newer.send("y").read(), EndsWith("xy]"));
  EXPECT_THAT(idle.send("GET /echo/ HTTP/1.0\r\n\r\n").read(), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpService, a_flood_of_requests_gets_429) {
  start({.request_ms = 60'000, .requests_per_second = 1});
  std::string flood;
  for (int count = 0; count < 200; ++count) {
    flood += "GET /echo/ HTTP/1.1\r\n\r\n";
  }
  EXPECT_THAT(exchange(flood), HasSubstr("HTTP/1.1 429"));
}

TEST(HttpRateLimiter, each_address_has_its_burst_and_then_its_rate) {
  RateLimiter limiter(1000, 2);
  const MonoTime start{5'000'000};
  EXPECT_TRUE(limiter.take_token("a", start) && limiter.take_token("a", start));
  EXPECT_FALSE(limiter.take_token("a", start));
  EXPECT_TRUE(limiter.take_token("b", start));
  EXPECT_TRUE(limiter.take_token("a", after_ms(start, 1)));
  EXPECT_FALSE(limiter.take_token("a", after_ms(start, 1)));
  std::size_t admitted = 0;
  for (std::size_t host = 0; host < 2 * RateLimiter::hosts_max; ++host) {
    admitted += limiter.take_token(std::to_string(host), start) ? 1U : 0U;
  }
  EXPECT_EQ(admitted, RateLimiter::hosts_max);  // Two buckets were taken, and the shared one has two tokens.
}

}  // namespace
}  // namespace quorate::net::http
