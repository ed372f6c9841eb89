#include "server/startup/doorkeeper.hpp"

#include <array>
#include <optional>

namespace quorate::server {

namespace {

constexpr int backlog = 128;
constexpr std::size_t visitors_max = 64;
constexpr std::int64_t patience_ms = 1000;
constexpr std::size_t word_bytes = 4;

}  // namespace

Doorkeeper::Doorkeeper(const Config& config, std::vector<net::Listener>& clients)
    : clients_(clients), words_(config.four_letter_words, false) {}

void Doorkeeper::attend(MonoTime now) {
  observer_();
  if (!is_open_) {
    is_open_ = true;
    for (net::Listener& listener : clients_) {
      (void)listener.listen(backlog);  // If that is impossible, the start says so when it opens the port for good.
    }
  }
  for (net::Listener& listener : clients_) {
    net::Listener::Accepted accepted;
    while (visitors_.size() < visitors_max && listener.accept(accepted) == net::Listener::Outcome::accepted) {
      visitors_.push_back(
          Visitor{.stream = std::move(accepted.stream), .said = {}, .leaves = after_ms(now, patience_ms)});
    }
  }
  std::erase_if(visitors_, [this, now](Visitor& visitor) { return !stays(visitor, now); });
}

bool Doorkeeper::stays(Visitor& visitor, MonoTime now) const {
  std::array<char, 64> bytes{};  // What stays unread, as the end of `echo ruok`'s line, would cost the answer.
  const net::Transfer got = visitor.stream.read(bytes);
  visitor.said.append(bytes.data(), got.bytes);
  if (visitor.said.size() < word_bytes) {
    return !got.ended && now < visitor.leaves;
  }
  if (const std::optional<admin::Word> word = admin::recognise(std::string_view(visitor.said).substr(0, word_bytes))) {
    std::string text = "This ZooKeeper instance is not currently serving requests\n";
    if (*word == admin::Word::ruok || !words_.allows(*word)) {
      text = admin::answer(*word, {}, words_, {}).text;
    }
    (void)visitor.stream.send(text);
    visitor.stream.finish();
  }
  return false;
}

}  // namespace quorate::server
