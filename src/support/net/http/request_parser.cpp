// The only file of the server that includes Boost.Beast, which takes long to compile.

#include "support/net/http/request_parser.hpp"

#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/version.hpp>
#include <utility>

namespace quorate::net::http {

class RequestParser::Beast final : public boost::beast::http::basic_parser<true> {
 public:
  Request request;
  bool is_version_1_1 = false;
  bool expects_continue = false;
  const char* defect = nullptr;  // Why we reject a request that Beast accepts.

 private:
  using Text = boost::beast::string_view;
  using Code = boost::beast::error_code;
  using Name = boost::beast::http::field;

  void on_request_impl(boost::beast::http::verb /*verb*/, Text method, Text target, int version,
                       Code& /*code*/) override {
    request.method.assign(method.data(), method.size());
    is_version_1_1 = version >= 11;
    if (!net::http::parse_target({target.data(), target.size()}, request)) {
      defect = "the request target is malformed";
    }
  }
  void on_field_impl(Name known, Text name, Text value, Code& /*code*/) override {
    if (has_head_) {
      return;  // Ignore trailers, so that they are not mistaken for headers.
    }
    Field& field =
        request.headers.emplace_back(std::string(name.data(), name.size()), std::string(value.data(), value.size()));
    std::ranges::transform(field.name, field.name.begin(),
                           [](char each) { return each >= 'A' && each <= 'Z' ? static_cast<char>(each + 32) : each; });
    if (known == Name::transfer_encoding && !boost::beast::iequals(value, "chunked")) {
      defect = "the transfer encoding is not supported";  // The end of the body would be unknown.
    }
    expects_continue = expects_continue || (known == Name::expect && boost::beast::iequals(value, "100-continue"));
  }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(Name /*known*/, Text /*name*/, Text /*value*/, Code& /*code*/) override {}
#endif
  void on_header_impl(Code& /*code*/) override { has_head_ = true; }
  std::size_t on_body_impl(Text body, Code& /*code*/) override {
    request.body.append(body.data(), body.size());
    return body.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*remain*/, Text body, Code& code) override {
    return on_body_impl(body, code);
  }
  void on_response_impl(int /*status*/, Text /*reason*/, int /*version*/, Code& /*code*/) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/, Code& /*code*/) override {}
  void on_chunk_header_impl(std::uint64_t /*size*/, Text /*extensions*/, Code& /*code*/) override {}
  void on_finish_impl(Code& /*code*/) override {}

  bool has_head_ = false;
};

RequestParser::RequestParser(const Limits& limits) : limits_(limits), beast_(std::make_unique<Beast>()) {
  beast_->header_limit(UINT32_MAX);  // Beast applies its limit per call, so parse() enforces the total.
  beast_->body_limit(limits.body_bytes_max);
}

RequestParser::~RequestParser() = default;

RequestParser::Progress RequestParser::refuse(int status, std::string reason) {
  refusal_ = {.status = status, .reason = std::move(reason)};
  return Progress::refused;
}

RequestParser::Progress RequestParser::parse(std::string& input) {
  using boost::beast::http::error;
  std::size_t used = 0;
  boost::beast::error_code code;
  while (!code && used < input.size() && !beast_->is_done()) {
    const bool is_in_head = !beast_->is_header_done();
    const std::size_t taken = beast_->put(boost::asio::const_buffer(input.data() + used, input.size() - used), code);
    used += taken;
    parsed_bytes_ += taken;
    const std::size_t waiting = code == error::need_more ? input.size() - used : 0;
    if ((is_in_head ? parsed_bytes_ : 0) + waiting > limits_.header_bytes_max) {
      return refuse(431, "the headers exceed " + std::to_string(limits_.header_bytes_max) + " bytes");
    }
  }
  input.erase(0, used);
  // The second condition catches a chunked body that consists mostly of framing.
  if (code == error::body_limit || parsed_bytes_ > 2 * (limits_.header_bytes_max + limits_.body_bytes_max)) {
    return refuse(413, "the body exceeds " + std::to_string(limits_.body_bytes_max) + " bytes");
  }
  if (code && code != error::need_more) {
    return refuse(400, "the request is malformed: " + code.message());
  }
  if (beast_->defect != nullptr) {
    return refuse(400, beast_->defect);
  }
  return beast_->is_done() ? Progress::complete : Progress::incomplete;
}

bool RequestParser::take_expectation() {
  return beast_->is_header_done() && beast_->is_version_1_1 && std::exchange(beast_->expects_continue, false);
}

Request& RequestParser::request() {
  return beast_->request;
}

bool RequestParser::keeps_alive() const {
  return beast_->keep_alive();
}

bool RequestParser::understands_chunks() const {
  return beast_->is_version_1_1;
}

std::string_view reason_phrase(int status) {
  const auto phrase = boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(status));
  return {phrase.data(), phrase.size()};
}

}  // namespace quorate::net::http
