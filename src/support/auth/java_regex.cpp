#include "support/auth/java_regex.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <pcre2.h>
#include <utility>

#include "support/auth/java_regex_syntax.hpp"
#include "support/base/utf8.hpp"

namespace quorate::auth {

struct PcreFree {
  void operator()(pcre2_code* code) const { pcre2_code_free(code); }
  void operator()(pcre2_match_data* data) const { pcre2_match_data_free(data); }
  void operator()(pcre2_match_context* context) const { pcre2_match_context_free(context); }
};
template <class T>
using PcrePtr = std::unique_ptr<T, PcreFree>;

namespace {

std::unexpected<Error> pcre_failure(int code) {
  std::array<PCRE2_UCHAR, 256> text{};
  pcre2_get_error_message(code, text.data(), text.size());
  return failure(ErrorCode::invalid, reinterpret_cast<const char*>(text.data()));
}

// Turns off PCRE2's optimisations, so that reaching the step limit depends less on the library's version. Speed does
// not matter, because the texts are short names.
Result<PcrePtr<pcre2_code>> compile_pcre(const std::string& pattern) {
  constexpr std::uint32_t options =
      PCRE2_UTF | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE | PCRE2_NO_DOTSTAR_ANCHOR;
  int error = 0;
  PCRE2_SIZE offset = 0;
  PcrePtr<pcre2_code> code(
      pcre2_compile(reinterpret_cast<PCRE2_SPTR>(pattern.data()), pattern.size(), options, &error, &offset, nullptr));
  if (!code) {
    return pcre_failure(error);
  }
  return code;
}

Result<void> check_regex_subject(std::string_view text, bool needs_ascii) {
  const auto has_byte_from = [text](unsigned least) {
    return std::ranges::any_of(text, [least](char c) { return static_cast<unsigned char>(c) >= least; });
  };
  if (text.size() > JavaRegex::text_bytes_max) {
    return failure(ErrorCode::invalid,
                   "the name is longer than " + std::to_string(JavaRegex::text_bytes_max) + " bytes");
  }
  if (std::string storage; as_utf8(text, storage) != text || has_byte_from(0xF0)) {
    return failure(ErrorCode::invalid, "the name is not UTF-8, or has a character beyond U+FFFF");
  }
  for (const std::string_view line_break : {"\n", "\r", "\xC2\x85", "\xE2\x80\xA8", "\xE2\x80\xA9"}) {
    if (text.contains(line_break)) {
      return failure(ErrorCode::invalid, "the name has a line break");
    }
  }
  if (needs_ascii && has_byte_from(0x80)) {
    return failure(ErrorCode::invalid, "\\b and \\B cannot be applied to a name that is not ASCII");
  }
  return {};
}

bool is_replacement_digit(std::string_view text) {
  return !text.empty() && text[0] >= '0' && text[0] <= '9';
}

}  // namespace

struct JavaRegex::Compiled {
  TranslatedRegex translated;
  PcrePtr<pcre2_code> whole;
  PcrePtr<pcre2_code> anywhere;
};

// Runs successive searches on one text, and holds the groups of the latest match.
class JavaRegex::Search {
 public:
  // The step limit is divided by `starts`, the number of possible start positions, because PCRE2 applies it to each one
  // separately.
  Search(const pcre2_code& code, std::string_view text, std::size_t starts)
      : code_(code),
        text_(text),
        data_(pcre2_match_data_create_from_pattern(&code, nullptr)),
        context_(pcre2_match_context_create(nullptr)) {
    constexpr std::uint32_t heap_kib_max = 8U << 10;
    if (context_) {
      pcre2_set_match_limit(context_.get(), static_cast<std::uint32_t>(steps_max / starts));
      pcre2_set_heap_limit(context_.get(), heap_kib_max);
    }
  }

  Result<bool> find_from(std::size_t start) {
    if (!data_ || !context_) {
      return pcre_failure(PCRE2_ERROR_NOMEMORY);
    }
    const int status = pcre2_match(&code_, reinterpret_cast<PCRE2_SPTR>(text_.c_str()), text_.size(), start, 0,
                                   data_.get(), context_.get());
    if (status < 0 && status != PCRE2_ERROR_NOMATCH) {
      return pcre_failure(status);
    }
    return status >= 0;
  }

  [[nodiscard]] std::size_t start_of(std::size_t group) const {
    return pcre2_get_ovector_pointer(data_.get())[2 * group];
  }
  [[nodiscard]] std::size_t end_of(std::size_t group) const {
    return pcre2_get_ovector_pointer(data_.get())[2 * group + 1];
  }
  [[nodiscard]] std::string text_of(std::size_t group) const {
    return start_of(group) == PCRE2_UNSET ? std::string()
                                          : text_.substr(start_of(group), end_of(group) - start_of(group));
  }

 private:
  const pcre2_code& code_;
  std::string text_;
  PcrePtr<pcre2_match_data> data_;
  PcrePtr<pcre2_match_context> context_;
};

Result<JavaRegex> JavaRegex::compile(std::string_view expression) {
  Result<TranslatedRegex> translated = translate_java_regex(expression);
  if (!translated) {
    return std::unexpected(translated.error());
  }
  Result<PcrePtr<pcre2_code>> whole = compile_pcre("\\A(?:" + translated->pattern + ")\\z");
  Result<PcrePtr<pcre2_code>> anywhere = compile_pcre(translated->pattern);
  if (!whole || !anywhere) {
    return std::unexpected(whole ? anywhere.error() : whole.error());
  }
  JavaRegex regex;
  regex.compiled_ = std::make_shared<const Compiled>(
      Compiled{.translated = *std::move(translated), .whole = std::move(*whole), .anywhere = std::move(*anywhere)});
  return regex;
}

Result<JavaRegex::Replacement> JavaRegex::parse_replacement(std::string_view text) const {
  const TranslatedRegex& regex = compiled_->translated;
  Replacement replacement;
  while (!text.empty()) {
    const char sign = text[0];
    text.remove_prefix(1);
    if (sign == '\\' && (text.empty() || is_replacement_digit(text))) {
      // Reject a sed-style \1. Java reads it as a literal digit, which would map every user to the same name.
      return failure(ErrorCode::invalid, "a backslash is last or stands before a digit; write $1 for a group");
    }
    if (sign != '$') {
      replacement.parts.push_back({.text = std::string(1, sign == '\\' ? text[0] : sign)});
      text.remove_prefix(sign == '\\' ? 1 : 0);
      continue;
    }
    std::size_t group = SIZE_MAX;
    if (const std::size_t end = text.find('}'); text.starts_with('{') && end != std::string_view::npos) {
      const auto found = regex.group_numbers.find(text.substr(1, end - 1));
      group = found == regex.group_numbers.end() ? SIZE_MAX : found->second;
      text.remove_prefix(end + 1);
    } else if (is_replacement_digit(text)) {
      // Further digits belong to the number as long as there is such a group.
      group = 0;
      do {
        group = group * 10 + static_cast<std::size_t>(text[0] - '0');
        text.remove_prefix(1);
      } while (is_replacement_digit(text) && group * 10 + static_cast<std::size_t>(text[0] - '0') <= regex.groups);
    }
    if (group > regex.groups) {
      return failure(ErrorCode::invalid, "a $ names no group of the expression; write \\$ for the character");
    }
    replacement.parts.push_back({.text = {}, .group = group, .is_group = true});
  }
  return replacement;
}

Result<bool> JavaRegex::matches(std::string_view text) const {
  if (const Result<void> usable = check_regex_subject(text, compiled_->translated.has_word_boundary); !usable) {
    return std::unexpected(usable.error());
  }
  return Search(*compiled_->whole, text, 1).find_from(0);
}

Result<std::string> JavaRegex::replace(std::string_view text, const Replacement& with, bool is_global) const {
  if (const Result<void> usable = check_regex_subject(text, compiled_->translated.has_word_boundary); !usable) {
    return std::unexpected(usable.error());
  }
  Search search(*compiled_->anywhere, text, text.size() + 1);
  std::string result;
  std::size_t copied = 0;
  for (std::size_t start = 0; start <= text.size();) {
    const Result<bool> found = search.find_from(start);
    if (!found) {
      return std::unexpected(found.error());
    }
    if (!*found) {
      break;
    }
    result.append(text.substr(copied, search.start_of(0) - copied));
    for (const Replacement::Part& part : with.parts) {
      result.append(part.is_group ? search.text_of(part.group) : part.text);
    }
    copied = search.end_of(0);
    if (!is_global) {
      break;
    }
    // After an empty match, Java goes on at the next character without trying for a longer one.
    start = copied + (search.start_of(0) == copied ? 1 : 0);
    while (start < text.size() && (static_cast<unsigned char>(text[start]) & 0xC0U) == 0x80U) {
      ++start;
    }
  }
  return result.append(text.substr(copied));
}

}  // namespace quorate::auth
