#include "programs/server/config/cluster_secrets.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <fmt/format.h>
#include <utility>

#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::server {

namespace {

constexpr std::size_t secret_file_bytes_max = 16U << 10;
constexpr std::string_view secret_advice = "create one with: openssl rand -base64 32";

// Whether the bytes are UTF-8 with no control characters except white space. Random bytes practically never pass.
bool is_secret_text(std::string_view bytes) {
  int expected = 0;  // Continuation bytes.
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    const int ones = std::countl_one(byte);
    if ((ones == 1) != (expected > 0) || ones > 4 || (byte < ' ' && c != '\n' && c != '\r' && c != '\t')) {
      return false;
    }
    expected = ones == 1 ? expected - 1 : std::max(ones - 1, 0);
  }
  return expected == 0;
}

// A line without a byte order mark and surrounding white space.
std::string_view bare_line(std::string_view line) {
  line = trimmed(line);
  return line.starts_with(byte_order_mark) ? trimmed(line.substr(byte_order_mark.size())) : line;
}

Result<std::vector<std::string>> secrets_of_lines(std::string_view text) {
  const bool has_bare_cr = trimmed(text).contains('\r') && !text.contains("\r\n");
  std::vector<std::string> secrets;
  // Lines with their byte order mark, which earlier releases kept when files were concatenated.
  std::vector<std::string> with_mark;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = trimmed(take_field(text, '\n'));
    const std::string_view secret = bare_line(line);
    if (secret.empty() || secret.starts_with('#')) {  // As a secret, a comment would be easy to guess.
      continue;
    }
    if (secret.starts_with("-----")) {
      return failure(ErrorCode::invalid, fmt::format("a PEM file is not a secret; {}", secret_advice));
    }
    if (secret.size() < cluster_secret_bytes_min) {
      return failure(ErrorCode::invalid, fmt::format("the secret in line {} is shorter than {} bytes; {}", number,
                                                     cluster_secret_bytes_min, secret_advice));
    }
    secrets.emplace_back(secret);
    if (secret != line && number > 1) {
      with_mark.emplace_back(line);
    }
  }
  if (secrets.empty() && has_bare_cr) {
    return failure(ErrorCode::invalid,
                   "the file has CR line ends, so all of it is one comment; save it with LF line ends");
  }
  if (secrets.empty()) {
    return failure(ErrorCode::invalid, fmt::format("the file holds no secret; {}", secret_advice));
  }
  if (secrets.size() > cluster_secrets_max) {
    return failure(ErrorCode::invalid,
                   fmt::format("the file holds more than {} secrets (one a line)", cluster_secrets_max));
  }
  secrets.insert(secrets.end(), with_mark.begin(), with_mark.end());
  return secrets;
}

// Whether the file, or a part of it, is UTF-16 or UTF-32. A byte order mark or a zero byte at the start is no proof,
// because one random file in 128 begins that way. The test is four wide ASCII characters in a row, which 32 random
// bytes contain with odds below one in a billion.
bool has_wide_characters(std::string_view file) {
  using namespace std::string_view_literals;
  // A comment in a non-Latin script may lack four ASCII characters, but the start of such a file is still recognizable.
  constexpr std::array comment_starts{
      "#\0 \0"sv,          "\0#\0 "sv,  "\xFF\xFE#\0"sv, "\xFE\xFF\0#"sv,         "\xFF\xFE\r\0\n\0#\0"sv,
      "\xFF\xFE\n\0#\0"sv, "#\0\0\0"sv, "\0\0\0#"sv,     "\xFF\xFE\0\0#\0\0\0"sv, "\0\0\xFE\xFF\0\0\0#"sv};
  if (std::ranges::any_of(comment_starts, [file](std::string_view start) { return file.starts_with(start); })) {
    return true;
  }
  const auto is_printable = [](char c) { return c >= ' ' && c <= '~'; };
  for (const std::size_t width : {2U, 4U}) {
    for (std::size_t start = 0; start + 4 * width <= file.size(); ++start) {
      bool is_run = true;
      for (std::size_t at = 0; is_run && at < 4 * width; ++at) {
        is_run = at % width == 0 ? is_printable(file[start + at]) : file[start + at] == '\0';
      }
      if (is_run) {
        return true;
      }
    }
  }
  return false;
}

Result<std::vector<std::string>> secrets_of_wide_text(std::string_view file) {
  const Result<std::string> text = decode_text(file);
  if (!text) {
    return std::unexpected(text.error());
  }
  Result<std::vector<std::string>> secrets = secrets_of_lines(*text);
  if (!secrets || !is_secret_text(*text)) {
    return failure(
        ErrorCode::invalid,
        "read as UTF-16, " + (secrets ? "the file has control characters; save it as UTF-8" : secrets.error().message));
  }
  secrets->emplace_back(file);
  return secrets;
}

bool has_secret_file_line(std::string_view text, bool (*is_wanted)(std::string_view line)) {
  while (!text.empty()) {
    if (is_wanted(bare_line(take_field(text, '\n')))) {
      return true;
    }
  }
  return false;
}

// Whether a file that is not clean UTF-8 is still text, either in an encoding such as Windows-1252 or GBK, or with a
// stray control character. Fewer than one in a million files of 32 random bytes pass this test.
bool is_typed_text(std::string_view file) {
  file.remove_suffix(file.ends_with('\x1A') ? 1 : 0);  // Some DOS and Windows editors end a file with Ctrl-Z.
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\n' && c != '\r' && c != '\t'; };
  const auto odd_bytes =
      static_cast<std::size_t>(std::ranges::count_if(file, [&](unsigned char c) { return c > '~' || is_control(c); }));
  const auto is_comment_or_pem = [](std::string_view line) {
    return line.starts_with('#') || line.starts_with("-----");
  };
  const auto is_in_words = [](unsigned char c) {
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == ' ' || c == '\n' || c == '\r';
  };
  const auto is_foreign_comment = [](unsigned char c) { return c > '~' || c == '#' || c == ' ' || c == '\t'; };
  if (!has_secret_file_line(file, is_comment_or_pem)) {
    const auto word_bytes = static_cast<std::size_t>(std::ranges::count_if(file, is_in_words));
    return 5 * word_bytes >= 4 * file.size() && std::ranges::none_of(file, is_control);
  }
  const bool is_mostly_ascii = 4 * odd_bytes <= file.size();
  const bool starts_as_comment = bare_line(file).starts_with("# ");
  if (std::ranges::any_of(file, is_control)) {
    return 10 * odd_bytes <= file.size() || (is_mostly_ascii && starts_as_comment);
  }
  return is_mostly_ascii || starts_as_comment || file.ends_with('\n') || std::ranges::all_of(file, is_foreign_comment);
}

// Whether the text has only comments and short lines, or is a PEM file. Used as a secret, such a text could be guessed
// or copied from a template or certificate.
bool lacks_a_secret(std::string_view text) {
  const auto is_secret = [](std::string_view line) {
    return !line.starts_with('#') && line.size() >= cluster_secret_bytes_min;
  };
  return !has_secret_file_line(text, is_secret) ||
         has_secret_file_line(text, [](std::string_view line) { return line.starts_with("-----"); });
}

// A line that is not UTF-8 is read as Latin-1.
std::string secret_in_utf8(const std::string& line) {
  if (is_secret_text(line)) {
    return line;
  }
  std::string text;
  for (const char c : line) {
    append_utf8(text, static_cast<unsigned char>(c));
  }
  return text;
}

}  // namespace

Result<std::vector<std::string>> parse_cluster_secrets(std::string_view file) {
  if (file.size() > secret_file_bytes_max) {
    return failure(ErrorCode::invalid, fmt::format("the file is larger than {} bytes", secret_file_bytes_max));
  }
  if (is_secret_text(file)) {
    return secrets_of_lines(file);
  }
  if (has_wide_characters(file)) {
    return secrets_of_wide_text(file);
  }
  const bool is_typed = is_typed_text(file);
  if (is_typed && lacks_a_secret(file)) {
    return secrets_of_lines(file);  // It gives the error that the same text gets in UTF-8.
  }
  if (file.size() < cluster_secret_bytes_min) {
    return failure(ErrorCode::invalid,
                   fmt::format("the secret is shorter than {} bytes; {}", cluster_secret_bytes_min, secret_advice));
  }
  if (file.find_first_not_of('\0') == std::string_view::npos) {
    return failure(ErrorCode::invalid, fmt::format("the file holds only zero bytes; {}", secret_advice));
  }
  // Text in an encoding such as Windows-1252, or UTF-16 without ASCII characters.
  std::vector<std::string> secrets =
      secrets_of_lines(file.starts_with("\xFF\xFE") || file.starts_with("\xFE\xFF") ? decode_text(file).value_or("")
                                                                                    : std::string(file))
          .value_or(std::vector<std::string>());
  const auto high_bytes =
      static_cast<std::size_t>(std::ranges::count_if(file, [](unsigned char c) { return c > '~'; }));
  if (is_typed || 5 * high_bytes <= file.size()) {
    std::ranges::transform(secrets, secrets.begin(), secret_in_utf8);
  }
  if (!std::ranges::all_of(secrets, is_secret_text)) {
    secrets.clear();
  }
  secrets.emplace_back(file);
  return secrets;
}

}  // namespace quorate::server
