#include "programs/cli/admin_client/download.hpp"

#include <algorithm>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "programs/server/admin_port/http/cluster_id_header.hpp"
#include "support/base/text.hpp"
#include "support/net/blocking_stream.hpp"
#include "support/net/tls/session.hpp"
#include "zookeeper/client/load/channel.hpp"

namespace quorate::cli::backup {

namespace {

namespace beast = boost::beast;

constexpr std::int64_t download_send_ms = 10'000;
constexpr std::size_t download_piece_bytes = 256U << 10;
constexpr std::size_t refusal_bytes_max = 300;

// Appends at least one byte from `stream` to `into`. `buffer` is scratch space.
Result<void> receive_more(net::BlockingStream& stream, std::int64_t silence_ms, std::span<char> buffer,
                          std::string& into) {
  const Result<std::size_t> got = stream.read(buffer, {.idle_ms = silence_ms});
  if (!got) {
    return std::unexpected(got.error());
  }
  if (*got == 0) {
    const std::string why = net::tls::failure_of(stream.stream());
    return failure(ErrorCode::refused, why.empty() ? "the connection ended before the response was complete" : why);
  }
  into.append(buffer.data(), *got);
  return {};
}

// Removes the 102 responses that the server sends while it writes a large snapshot. Returns whether the final response
// has begun to arrive.
bool skip_interim_answers(std::string& input) {
  constexpr std::string_view interim = "HTTP/1.1 102 Processing\r\n\r\n";
  while (input.starts_with(interim)) {
    input.erase(0, interim.size());
  }
  return !interim.starts_with(input);
}

// Builds the error for an HTTP status. The body is untrusted and will be printed, so it is truncated and sanitized.
std::unexpected<Error> refusal(unsigned status, std::string body) {
  // An admin command gives its reason in a JSON object.
  const nlohmann::json answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (const auto reason = answer.find("error"); reason != answer.end() && reason->is_string()) {
    body = reason->get<std::string>();
  }
  body.resize(std::min(body.size(), refusal_bytes_max));
  std::ranges::replace_if(body, [](char c) { return c < ' ' || c > '~'; }, ' ');
  body.erase(std::unique(body.begin(), body.end(), [](char a, char b) { return a == ' ' && b == ' '; }), body.end());
  return failure(ErrorCode::refused, fmt::format("HTTP status {}: {}", status, body));
}

Result<void> read_response(net::BlockingStream& stream, const Download& request, const BodyReceiver& take,
                           unsigned& status, Answerer* answerer) {
  const bool takes_any_status = request.takes_any_status;
  beast::http::response_parser<beast::http::buffer_body> parser;
  parser.body_limit(UINT64_MAX);
  std::vector<char> body(download_piece_bytes);
  std::string input;
  std::string excuse;
  bool needs_input = true;
  while (!parser.is_done() && excuse.size() < refusal_bytes_max) {
    if (Result<void> received = needs_input ? receive_more(stream, request.silence_ms, body, input) : Result<void>();
        !received) {
      return received;
    }
    if (!parser.got_some() && !skip_interim_answers(input)) {
      continue;
    }
    parser.get().body().data = body.data();
    parser.get().body().size = body.size();
    beast::error_code error;
    input.erase(0, parser.put(boost::asio::buffer(input), error));
    needs_input = error == beast::http::error::need_more || input.empty();
    if ((error && error != beast::http::error::need_more && error != beast::http::error::need_buffer) ||
        input.size() > 2 * download_piece_bytes) {
      return failure(ErrorCode::refused, "the answer is not HTTP; is this the admin port?");
    }
    status = parser.is_header_done() ? parser.get().result_int() : 0;
    if (answerer != nullptr && parser.is_header_done()) {
      const auto cluster_id = parser.get()[server::cluster_id_header];
      answerer->cluster_id.assign(cluster_id.data(), cluster_id.size());
    }
    const std::string_view piece(body.data(), body.size() - parser.get().body().size);
    if (parser.get().result_int() != 200 && !takes_any_status) {
      excuse += piece;
    } else if (Result<void> taken = take(piece); !taken) {
      return taken;
    }
  }
  return parser.get().result_int() == 200 || takes_any_status ? Result<void>()
                                                              : refusal(parser.get().result_int(), std::move(excuse));
}

}  // namespace

Result<void> download(const Download& request, const BodyReceiver& take, unsigned& status, Answerer* answerer) {
  status = 0;
  const Result<std::vector<net::Address>> addresses =
      request.address ? Result<std::vector<net::Address>>(std::vector<net::Address>{*request.address})
                      : net::resolve(request.server.host, request.server.port);
  if (!addresses) {
    return std::unexpected(addresses.error());
  }
  const std::string& host = request.server.host;
  const std::string message = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}:{}\r\n{}{}Prefer: processing\r\nConnection: close\r\n\r\n{}",
      request.post ? "POST" : "GET", request.target, with_brackets(host), request.server.port,
      request.authorization.empty() ? "" : "Authorization: " + request.authorization + "\r\n",
      request.post ? fmt::format("{}Content-Length: {}\r\n",
                                 request.is_json ? "Content-Type: application/json\r\n" : "", request.post->size())
                   : "",
      request.post.value_or(""));
  Result<void> outcome = failure(ErrorCode::not_found, "the name has no address");
  for (const net::Address& address : *addresses) {
    Result<net::Stream> opened = client::Destination{.address = address, .host = host, .tls = request.tls}.connect();
    if (!opened) {
      outcome = std::unexpected(opened.error());
      continue;
    }
    net::BlockingStream stream(std::move(*opened));
    if (outcome = stream.connect(client::establish_stream, {.idle_ms = request.connect_ms}); outcome) {
      if (answerer != nullptr) {
        answerer->address = address;
      }
      outcome = stream.send(message, {.idle_ms = download_send_ms});
      return outcome ? read_response(stream, request, take, status, answerer) : outcome;
    }
  }
  return outcome;
}

}  // namespace quorate::cli::backup
