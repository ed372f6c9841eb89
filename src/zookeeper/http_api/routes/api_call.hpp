#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/json_writer.hpp"
#include "support/net/http/message.hpp"
#include "zookeeper/http_api/routes/caller.hpp"
#include "zookeeper/http_api/routes/route_table.hpp"

namespace quorate::http_api {

// One request to /api/v1/ and the means to answer it. It is cheap to copy, and may be kept and answered from any
// thread; the first answer counts. If the last copy is destroyed without an answer, the client gets status 503.
class ApiCall {
 public:
  // Reads the parameters of `request` for `route`, which is null for an unknown one. The caller is anonymous.
  ApiCall(const ApiRoute* route, const net::http::Request& request, const net::http::Responder& responder);

  [[nodiscard]] ApiCall with_caller(Caller caller) const;
  // `meter` is told the size of the answer, once and on the thread that answers, before the answer is sent.
  [[nodiscard]] ApiCall with_meter(std::function<void(std::size_t bytes)> meter) const;
  // Describes what is wrong with the parameters. It is empty if they match the route table.
  [[nodiscard]] const std::string& fault() const;
  [[nodiscard]] const Caller& caller() const { return *caller_; }
  // Returns the zxid of this request's first query, up to which the history may conceal old values (H-418). It is the
  // first `now` that was passed to any copy of this object. Only the main loop may call it.
  [[nodiscard]] Zxid arrival(Zxid now) const;
  [[nodiscard]] std::optional<std::string_view> parameter(std::string_view name) const;

  // Returns "" for a missing parameter.
  [[nodiscard]] std::string text(std::string_view name) const { return std::string(parameter(name).value_or("")); }
  // Integers and flags have already been validated against the route table, and have their defaults. `absent` is
  // returned for a missing parameter that has no default.
  [[nodiscard]] std::int64_t integer(std::string_view name, std::int64_t absent = 0) const;
  [[nodiscard]] std::size_t count(std::string_view name) const { return static_cast<std::size_t>(integer(name)); }
  [[nodiscard]] bool flag(std::string_view name) const { return parameter(name) == "true"; }
  // Answers with status 400 and returns nullopt if the parameter is missing or not a valid path.
  [[nodiscard]] std::optional<std::string> path(std::string_view name = "path") const;

  // Returns this call once for each object in a list parameter, with the members of that object as its parameters.
  [[nodiscard]] std::vector<ApiCall> items(std::string_view name = "operations") const;

  // See net::http::Responder.
  [[nodiscard]] bool has_hung_up() const;

  void reply(JsonWriter& json) const;
  // `json` is a complete document.
  void reply(std::string json) const;
  // Answers {"error": code, "message": message}. The code is for programs, such as "NoNode". `json` may hold further
  // keys.
  void fail(int status, std::string_view code, std::string_view message, JsonWriter json = JsonWriter()) const;
  void fail(const HttpRefusal& refusal) const { fail(refusal.status, refusal.code, refusal.message); }

 private:
  struct Exchange;
  struct Meter;
  void send(int status, std::string json) const;

  std::shared_ptr<const Exchange> exchange_;
  const std::vector<net::http::Field>* parameters_ = nullptr;  // Points into `exchange_`.
  std::shared_ptr<const Caller> caller_;
  std::shared_ptr<Meter> meter_;
};

using Handler = std::function<void(const ApiCall&)>;
using Handlers = std::map<std::string_view, Handler>;  // By the name in the route table.

}  // namespace quorate::http_api
