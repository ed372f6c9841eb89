#include "server/admin/console/api_call.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/text.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {

struct ApiCall::Exchange {
  std::vector<net::http::Field> parameters;
  net::http::Responder responder;

  void send(int status, std::string json) const {
    net::http::Response response = net::http::json_response(status, std::move(json));
    response.headers = {{"Cache-Control", "no-store"},
                        {"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"},
                        {"Cross-Origin-Resource-Policy", "same-origin"}};
    if (status == 401) {
      response.headers.push_back({"WWW-Authenticate", "Bearer"});
    }
    responder.send(std::move(response));
  }
};

namespace {

std::optional<std::int64_t> parse_api_integer(std::string_view text) {
  if (!text.starts_with("0x")) {
    return parse_number<std::int64_t>(text);
  }
  const auto bits = parse_number<std::uint64_t>(text.substr(2), 16);
  return bits ? std::optional(static_cast<std::int64_t>(*bits)) : std::nullopt;
}

// Collects the members of one object, and stops at the first thing that is nested, so that depth costs nothing.
class FlatObjectReader final : public nlohmann::json::json_sax_t {
 public:
  [[nodiscard]] std::vector<net::http::Field> take() { return std::move(members_); }

  bool start_object(std::size_t /*size*/) override { return !std::exchange(is_inside_, true); }
  bool end_object() override { return true; }
  bool key(std::string& name) override {
    key_ = std::move(name);
    return true;
  }
  bool null() override { return is_inside_; }
  bool boolean(bool value) override { return add(value ? "true" : "false"); }
  bool number_integer(std::int64_t value) override { return add(std::to_string(value)); }
  bool number_unsigned(std::uint64_t value) override { return add(std::to_string(value)); }
  bool number_float(double /*value*/, const std::string& text) override { return add(text); }
  bool string(std::string& value) override { return add(std::move(value)); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_array(std::size_t /*size*/) override { return false; }
  bool end_array() override { return false; }
  bool parse_error(std::size_t /*at*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  static constexpr std::size_t members_max = 32;

  bool add(std::string value) {
    members_.push_back({.name = key_, .value = std::move(value)});
    return is_inside_ && members_.size() <= members_max;
  }

  std::vector<net::http::Field> members_;
  std::string key_;
  bool is_inside_ = false;
};

}  // namespace

ApiCall::ApiCall(std::vector<net::http::Field> parameters, Caller caller, const net::http::Responder& responder)
    : exchange_(std::make_shared<const Exchange>(Exchange{std::move(parameters), responder})),
      caller_(std::make_shared<const Caller>(std::move(caller))) {}

ApiCall ApiCall::with_caller(Caller caller) const {
  ApiCall call = *this;
  call.caller_ = std::make_shared<const Caller>(std::move(caller));
  return call;
}

std::optional<std::string_view> ApiCall::parameter(std::string_view name) const {
  const auto found = std::ranges::find(exchange_->parameters, name, &net::http::Field::name);
  return found == exchange_->parameters.end() ? std::nullopt : std::optional<std::string_view>(found->value);
}

std::optional<std::int64_t> ApiCall::integer(std::string_view name, std::int64_t min, std::int64_t max,
                                             std::optional<std::int64_t> fallback) const {
  const std::optional<std::string_view> text = parameter(name);
  const std::optional<std::int64_t> number = text ? parse_api_integer(*text) : fallback;
  if (!number || *number < min || *number > max) {
    fail(400, "BadArguments", fmt::format("{} must be an integer from {} to {}.", name, min, max));
    return std::nullopt;
  }
  return number;
}

std::optional<bool> ApiCall::flag(std::string_view name) const {
  const std::string_view text = parameter(name).value_or("false");
  if (text != "true" && text != "false") {
    fail(400, "BadArguments", fmt::format("{} must be true or false.", name));
    return std::nullopt;
  }
  return text == "true";
}

std::optional<std::string> ApiCall::path(std::string_view name) const {
  const std::string_view text = parameter(name).value_or("");
  if (!tree::is_valid_path(text)) {
    fail(400, "BadArguments",
         "A path starts with a slash and does not end with one. It has no empty names, no names . or .., no control "
         "characters and no emoji.");
    return std::nullopt;
  }
  return std::string(text);
}

void ApiCall::reply(JsonWriter& json) const {
  reply(json.finish());
}

void ApiCall::reply(std::string json) const {
  exchange_->send(200, std::move(json));
}

void ApiCall::fail(int status, std::string_view code, std::string_view message) const {
  JsonWriter json;
  json.field("error", code);
  json.field("message", message);
  exchange_->send(status, json.finish());
}

std::optional<std::vector<net::http::Field>> parse_flat_object(std::string_view json) {
  FlatObjectReader reader;
  return nlohmann::json::sax_parse(json, &reader) ? std::optional(reader.take()) : std::nullopt;
}

}  // namespace quorate::server
