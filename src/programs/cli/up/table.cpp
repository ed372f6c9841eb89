#include "programs/cli/up/table.hpp"

#include <charconv>
#include <fmt/format.h>

#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

template <class Number>
Number number_of(std::string_view mntr, std::string_view key) {
  const std::string_view text = value_after(mntr, std::string(key) + '\t');
  Number number{};
  std::from_chars(text.data(), text.data() + text.size(), number);  // A missing value counts as 0.
  return number;
}

std::string megabytes(std::uint64_t bytes) {
  return fmt::format("{} MB", (bytes + 500'000) / 1'000'000);
}

}  // namespace

std::optional<Figures> parse_figures(std::string_view mntr) {
  Figures figures{.role = std::string(value_after(mntr, "zk_server_state\t")),
                  .term = number_of<std::uint64_t>(mntr, "zk_term"),
                  .zxid = number_of<std::int64_t>(mntr, "zk_last_zxid"),
                  .clients = number_of<std::uint64_t>(mntr, "zk_num_alive_connections"),
                  .memory_bytes = number_of<std::uint64_t>(mntr, "zk_resident_memory_bytes")};
  if (figures.role.empty()) {
    return std::nullopt;
  }
  figures.clients -= figures.clients > 0 ? 1 : 0;
  return figures;
}

std::string describe(const std::vector<Row>& rows) {
  constexpr const char* form = "{:>6}  {:<18}  {:>5}  {:>10}  {:>7}  {:>8}  {}\n";
  std::string text = fmt::format(fmt::runtime(form), "server", "state", "term", "zxid", "clients", "memory", "address");
  for (const Row& row : rows) {
    if (const std::optional<Figures>& figures = row.figures) {
      text +=
          fmt::format(fmt::runtime(form), row.number, row.state, figures->term, fmt::format("0x{:x}", figures->zxid),
                      figures->clients, megabytes(figures->memory_bytes), row.address);
    } else {
      text += fmt::format(fmt::runtime(form), row.number, row.state, "-", "-", "-", "-", row.address);
    }
  }
  return text;
}

}  // namespace quorate::cli::up
