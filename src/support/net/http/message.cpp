#include "support/net/http/message.hpp"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <utility>

#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "support/net/http/request_parser.hpp"
#include "support/net/time_text.hpp"

namespace quorate::net::http {

namespace {

std::optional<std::string_view> find_field(const std::vector<Field>& fields, std::string_view name) {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? std::nullopt : std::optional<std::string_view>(found->value);
}

// Replaces control characters, so that text from a client cannot inject a header.
void append_header(std::string& head, std::string_view name, std::string_view value) {
  const auto is_control = [](char each) { return static_cast<unsigned char>(each) < 0x20 || each == 0x7f; };
  std::ranges::replace_copy_if(name, std::back_inserter(head), is_control, ' ');
  head += ": ";
  std::ranges::replace_copy_if(value, std::back_inserter(head), is_control, ' ');
  head += "\r\n";
}

}  // namespace

std::optional<std::string_view> Request::header(std::string_view name) const {
  return find_field(headers, name);
}

std::optional<std::string_view> Request::parameter(std::string_view name) const {
  return find_field(query, name);
}

// The address in a proxy's header is never believed, because any sender can write one. The patterns cover Forwarded,
// X-Forwarded-For, X-Real-IP, True-Client-IP and their many relatives.
bool Request::is_local() const {
  const auto is_of_proxy = [](const Field& field) {
    return field.name.contains("forwarded") || field.name.ends_with("-ip") || field.name == "via";
  };
  const auto is_loopback = [](std::string_view host) {
    const std::optional<Address> address = parse_address(host, 0);
    return address && address->is_loopback();
  };
  // A proxy that only passes bytes on leaves the name under which its client has reached it. A local client that
  // connects to the wildcard address reaches loopback.
  const std::string host = lower(parse_host_port(header("host").value_or("localhost"), 80).value_or(HostPort{}).host);
  const bool names_loopback = host == "localhost" || host == "0.0.0.0" || host == "::" || is_loopback(host);
  return is_loopback(peer_host) && names_loopback && std::ranges::none_of(headers, is_of_proxy);
}

bool parse_target(std::string_view target, Request& into) {
  if (target.starts_with("http://") || target.starts_with("https://")) {  // The form that is sent to a proxy.
    const std::size_t path = target.find('/', target.find("//") + 2);
    target = path == std::string_view::npos ? "/" : target.substr(path);
  }
  const std::size_t mark = std::min(target.find('?'), target.size());
  if (!target.starts_with('/') || !percent_decode(target.substr(0, mark), false, into.path) ||
      into.path.contains('\0')) {
    return false;
  }
  into.query.clear();
  for (std::size_t at = mark + 1; at < target.size();) {
    const std::string_view pair = target.substr(at, target.find('&', at) - at);
    at += pair.size() + 1;
    if (pair.empty()) {
      continue;
    }
    const std::size_t equals = std::min(pair.find('='), pair.size());
    Field& field = into.query.emplace_back();
    if (!percent_decode(pair.substr(0, equals), true, field.name) ||
        !percent_decode(pair.substr(std::min(equals + 1, pair.size())), true, field.value)) {
      return false;
    }
  }
  return true;
}

Response text_response(int status, std::string text) {
  return Response{.status = status, .body = std::move(text)};
}

Response json_response(int status, std::string json) {
  return Response{.status = status, .content_type = "application/json", .body = std::move(json)};
}

std::string format_head(const Response& response, std::string_view framing, bool keeps_alive, WallTime now) {
  std::string head = "HTTP/1.1 " + std::to_string(response.status) + " ";
  head += reason_phrase(response.status);
  head += "\r\n";
  append_header(head, "Date", utc_text(now, "%a, %d %b %Y %T GMT"));  // RFC 9110, section 5.6.7.
  append_header(head, "Content-Type", response.content_type);
  append_header(head, "X-Content-Type-Options", "nosniff");
  append_header(head, "Connection", keeps_alive ? "keep-alive" : "close");
  for (const Field& field : response.headers) {
    append_header(head, field.name, field.value);
  }
  head += framing;
  head += "\r\n";
  return head;
}

struct BodySink::State {
  explicit State(Receiver the_receiver) : receiver(std::move(the_receiver)) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() { deliver(std::nullopt); }
  void deliver(std::optional<std::string> piece) {
    if (!is_used.exchange(true)) {
      receiver(std::move(piece));
    }
  }

  Receiver receiver;
  std::atomic<bool> is_used{false};
};

BodySink::BodySink(Receiver receiver) : state_(std::make_shared<State>(std::move(receiver))) {}

void BodySink::send(std::string piece) const {
  state_->deliver(std::move(piece));
}

struct Responder::State {
  State(Receiver the_receiver, int status) : receiver(std::move(the_receiver)), unanswered_status(status) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() {
    if (!is_used) {
      receiver(text_response(unanswered_status, "The server cannot answer this request now.\n"));
    }
  }

  Receiver receiver;
  int unanswered_status;
  std::atomic<bool> is_used{false};
};

Responder::Responder(Receiver receiver, std::shared_ptr<RequestSignals> signals)
    : state_(std::make_shared<State>(std::move(receiver), signals ? signals->unanswered_status() : 503)),
      signals_(std::move(signals)) {}

void Responder::send(Response response) const {
  if (!state_->is_used.exchange(true)) {
    state_->receiver(std::move(response));
  }
}

}  // namespace quorate::net::http
