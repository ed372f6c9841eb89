#include "simulation/sim/http/register_client.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/api_parameters.hpp"

namespace quorate::sim {
namespace {

namespace register_goals {
constexpr const char* reads = "HTTP: reads of a register";
constexpr const char* woken = "HTTP: reads that ended late with a change";
constexpr const char* listings = "HTTP: listings of several pages";
constexpr const char* repeated = "HTTP: repeated writes that got their first answer";
constexpr const char* abandoned = "HTTP: writes that were abandoned";
constexpr const char* diverted = "HTTP: transactions that ran their list else";
constexpr const char* beats = "HTTP: puts of a TTL znode";
}  // namespace register_goals

constexpr std::int32_t register_session_ms = 6000;

// `stat` is the object that has the czxid and the version.
SeenZnode seen_in(const nlohmann::json& stat, std::string data) {
  return {.data = std::move(data),
          .czxid = http_api::parse_api_integer(stat.at("czxid").get<std::string>()).value_or(0),
          .version = stat.at("version").get<std::int64_t>()};
}

std::string data_in(const nlohmann::json& object) {
  return object.at("data").is_string() ? object.at("data").get<std::string>() : "";
}

std::int64_t value_in(const std::optional<SeenZnode>& znode) {
  return znode ? std::stoll(znode->data) : initial_value;
}

JsonWriter& begin_step(JsonWriter& body, std::string_view operation, std::string_view path) {
  body.begin_object();
  return body.field("op", operation).field("path", path);
}

}  // namespace

RegisterClient::RegisterClient(HttpStage& stage, RegisterChecker& checker, unsigned number, Prng prng)
    : stage_(stage), checker_(checker), number_(number), prng_(prng), timeout_ms_(prng_.between(300, 1500)) {
  using namespace register_goals;
  for (const char* goal : {reads, woken, listings, repeated, abandoned, diverted, beats}) {
    stage_.goals.try_emplace(goal);
  }
  think();
}

std::string RegisterClient::what_waits() const {
  const char* const work = !has_written_last_ ? "write" : !has_listed_last_ ? "listing" : "close";
  return has_closed_ ? "" : fmt::format("HTTP client {} waits for its last {}", number_, work);
}

// ---- The session, which its writes keep alive.

void RegisterClient::open() {
  JsonWriter body;
  body.field("timeout_ms", register_session_ms);
  ask({.route = "session/open", .body = body.finish()}, &RegisterClient::on_opened);
}

void RegisterClient::on_opened(const HttpAnswer& answer) {
  if (answer.is_ok()) {
    token_ = answer.field("session");
    session_ = answer.number("id");
    stage_.checker.opened(session_);
  }
  think();
}

void RegisterClient::think() {
  stage_.around.scheduler.after(prng_.between(1000, 400'000), [this] { choose_call(); });
}

void RegisterClient::choose_call() {
  which_ = prng_.below(register_paths.size());
  invoked_ = now();
  const std::uint64_t choice = stage_.is_over ? (has_written_last_ ? 0 : 1) : prng_.below(10);
  if (has_listed_last_) {
    close();
  } else if (choice == 0) {
    list();
  } else if (choice >= 6) {
    read(/*waits=*/choice == 6);
  } else if (token_.empty()) {
    open();
  } else if (choice <= 2) {
    put();
  } else if (choice <= 4) {
    compare_and_set();
  } else {
    beat();
  }
}

void RegisterClient::close() {
  JsonWriter body;
  body.field("session", token_);
  ask({.route = "session/close", .body = body.finish()}, &RegisterClient::on_closed);
}

void RegisterClient::on_closed(const HttpAnswer& answer) {
  has_closed_ = answer.is_ok() || answer.error() == "NoSession";
  if (!has_closed_) {
    think();
  }
}

// ---- Reads. Only those with an answer enter the history.

void RegisterClient::read(bool waits) {
  HttpRequest request{.route = "znode", .query = {{"path", std::string(path())}}};
  if (waits) {
    request.timeout_ms = prng_.between(1, 1500);
    request.query.push_back({"tag", tags_.at(which_)});
    request.query.push_back({"wait_ms", std::to_string(request.timeout_ms)});
  }
  ask(std::move(request), &RegisterClient::on_read);
}

void RegisterClient::on_read(const HttpAnswer& answer) {
  if (answer.is_ok() || answer.error() == "NoNode") {
    const auto body = nlohmann::json::parse(answer.body);
    const auto znode = answer.is_ok() ? std::optional(seen_in(body.at("stat"), data_in(body))) : std::nullopt;
    const Zxid zxid{answer.number("zxid")};
    checker_.saw(path(), zxid, znode);
    // A waiting read that finds its tag unchanged must not have missed a change.
    if (answer.field("tag") == tags_.at(which_)) {
      checker_.saw(path(), zxid, tagged_.at(which_));
    } else if (elapsed_us(invoked_, now()) > stage_.around.knobs.answer_max_us()) {
      ++stage_.goals[register_goals::woken];
    }
    tags_.at(which_) = answer.field("tag");
    tagged_.at(which_) = znode;
    ++stage_.goals[register_goals::reads];
    note_read(which_, znode, now());
  }
  think();
}

void RegisterClient::list() {
  listed_.clear();
  listed_zxid_.reset();
  ask_for_page("");
}

void RegisterClient::ask_for_page(const std::string& after) {
  HttpRequest request{.route = "children",
                      .query = {{"path", std::string(registers_root)},
                                {"recursive", "true"},
                                {"data", "true"},
                                {"limit", std::to_string(prng_.between(1, 4))}}};
  if (!after.empty()) {
    request.query.push_back({"after", after});
  }
  ask(std::move(request), &RegisterClient::on_page);
}

void RegisterClient::on_page(const HttpAnswer& answer) {
  if (!answer.is_ok()) {
    return think();
  }
  const auto body = nlohmann::json::parse(answer.body);
  if (!listed_zxid_) {
    listed_zxid_ = Zxid{answer.number("zxid")};
    first_page_at_ = now();
  }
  for (const nlohmann::json& child : body.at("children")) {
    listed_[child_path(registers_root, child.at("name").get<std::string>())] = seen_in(child, data_in(child));
  }
  if (body.at("next").is_string()) {
    const std::string after = body.at("next").get<std::string>();
    stage_.around.scheduler.after(prng_.between(0, 200'000), [this, after] { ask_for_page(after); });
  } else {
    end_listing();
  }
}

// All pages show the state of the first one, so the listing has read each register by the time of that page.
void RegisterClient::end_listing() {
  checker_.saw_subtree(registers_root, *listed_zxid_, listed_);
  for (std::size_t which = 0; which < register_paths.size(); ++which) {
    const auto found = listed_.find(register_paths.at(which));
    note_read(which, found == listed_.end() ? std::nullopt : std::optional(found->second), first_page_at_);
  }
  stage_.goals[register_goals::listings] += first_page_at_ < now() ? 1U : 0U;
  has_listed_last_ = has_written_last_;
  think();
}

void RegisterClient::note_read(std::size_t which, const std::optional<SeenZnode>& znode, MonoTime returned) {
  History& history = checker_.history();
  const History::Position position = history.read(id(), history.key(register_paths.at(which)), raw(invoked_));
  history.done(position, raw(returned), value_in(znode));
  known_.at(which) = znode;
}

// ---- Writes.

void RegisterClient::put() {
  History& history = checker_.history();
  value_ = checker_.next_value();
  position_ = history.write(id(), history.key(path()), value_, raw(now()));
  JsonWriter body;
  body.field("path", path()).field("data", std::to_string(value_)).field("create", true);
  begin_write("znode/set", std::move(body), &RegisterClient::on_put);
}

void RegisterClient::on_put(const HttpAnswer& answer) {
  known_.at(which_) = seen_in(nlohmann::json::parse(answer.body).at("stat"), std::to_string(value_));
  checker_.saw(path(), Zxid{answer.number("zxid")}, known_.at(which_));
  checker_.history().done(position_, raw(now()));
  has_written_last_ = stage_.is_over;
}

// No value is written twice, so the register has the expected value exactly if it has the version that was read.
void RegisterClient::compare_and_set() {
  History& history = checker_.history();
  const std::optional<SeenZnode>& expected = known_.at(which_);
  value_ = checker_.next_value();
  position_ = history.compare_and_set(id(), history.key(path()), value_in(expected), value_, raw(now()));
  JsonWriter body;
  body.key("operations").begin_array();
  if (expected) {
    begin_step(body, "check", path()).field("version", expected->version).field("czxid", expected->czxid).end();
  } else {
    begin_step(body, "absent", path()).end();
  }
  begin_step(body, "put", path()).field("data", std::to_string(value_)).end();
  begin_step(body, "stat", path()).end();
  body.end();
  body.key("else").begin_array();
  begin_step(body, "get", path()).end();
  body.end();
  begin_write("txn", std::move(body), &RegisterClient::on_compared);
}

void RegisterClient::on_compared(const HttpAnswer& answer) {
  const auto body = nlohmann::json::parse(answer.body);
  const bool has_succeeded = body.at("succeeded").get<bool>();
  const nlohmann::json& last = body.at("results").back();
  known_.at(which_).reset();
  if (last.at("exists").get<bool>()) {
    known_.at(which_) = seen_in(last.at("stat"), has_succeeded ? std::to_string(value_) : data_in(last));
  }
  checker_.saw(path(), Zxid{answer.number("zxid")}, known_.at(which_));
  checker_.history().done(position_, raw(now()), has_succeeded ? 1 : 0);
  stage_.goals[register_goals::diverted] += has_succeeded ? 0U : 1U;
}

std::string RegisterClient::beat_path() const {
  return fmt::format("{}/beats/{}", registers_root, number_);
}

// This TTL znode is not a register. It expires between some of the puts, and a put with the other TTL replaces it.
void RegisterClient::beat() {
  value_ = checker_.next_value();
  JsonWriter body;
  body.field("path", beat_path()).field("data", std::to_string(value_)).field("create", true);
  body.field("ttl_ms", prng_.chance(1, 4) ? 500 : 2000);
  begin_write("znode/set", std::move(body), &RegisterClient::on_beat);
}

void RegisterClient::on_beat(const HttpAnswer& answer) {
  checker_.saw(beat_path(), Zxid{answer.number("zxid")},
               seen_in(nlohmann::json::parse(answer.body).at("stat"), std::to_string(value_)));
  ++stage_.goals[register_goals::beats];
}

void RegisterClient::begin_write(std::string_view route, JsonWriter body, OnAnswer next) {
  body.field("session", token_).field("sequence", ++sequence_);
  write_ = {.route = route, .body = body.finish()};
  on_written_ = next;
  ask(write_, &RegisterClient::on_write_answer);
}

// After any error, an earlier copy of the write may have taken effect, or may yet do so.
void RegisterClient::on_write_answer(const HttpAnswer& answer) {
  const std::string error = answer.error();
  if (stage_.around.judges.checks("W-102") &&
      (answer.status == 400 || error == "Superseded" || error == "SequenceReused")) {
    stage_.around.judges.violate("W-102",
                                 fmt::format("HTTP client {} gets {} for its latest write (W-111)", number_, error));
  }
  if (answer.is_ok()) {
    stage_.goals[register_goals::repeated] += answer.field("repeated") == "true" ? 1U : 0U;
    (this->*on_written_)(answer);
  } else if (error != "NoSession" && prng_.chance(2, 3)) {
    stage_.around.scheduler.after(prng_.between(0, 100'000), [this] { ask(write_, &RegisterClient::on_write_answer); });
    return;
  } else {
    ++abandoned_;
    ++stage_.goals[register_goals::abandoned];
  }
  if (error == "NoSession") {
    stage_.checker.told_of_end(session_);
    token_.clear();
  }
  think();
}

// `request.timeout_ms` is the time that the server is asked to wait.
void RegisterClient::ask(HttpRequest request, OnAnswer next) {
  request.timeout_ms += timeout_ms_;
  stage_.balancer.send(request, [this, route = request.route, next](const HttpAnswer& answer) {
    if (stage_.around.trace.is_on()) {
      stage_.around.trace.event(
          NodeId{}, "user", fmt::format("client {} gets {} {} for {}", number_, answer.status, answer.error(), route));
    }
    (this->*next)(answer);
  });
}

}  // namespace quorate::sim
