#include "support/auth/java_regex_syntax.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "support/base/utf8.hpp"

namespace quorate::auth {
namespace {

struct RegexCharacter {
  char32_t code = 0;
  bool is_quoted = false;  // Between \Q and \E.
};

// Decodes `text`, which must be valid UTF-8. Like Java, it resolves \Q...\E before anything else is parsed.
std::vector<RegexCharacter> regex_characters(std::string_view text) {
  std::vector<RegexCharacter> characters;
  bool is_quoted = false;
  bool is_escaped = false;
  while (!text.empty()) {
    if (!is_escaped && text.starts_with(is_quoted ? "\\E" : "\\Q")) {
      is_quoted = !is_quoted;
      text.remove_prefix(2);
      continue;
    }
    const auto first = static_cast<unsigned char>(text[0]);
    const auto ones = static_cast<unsigned>(std::countl_one(first));
    char32_t code = first & (0x7FU >> ones);
    for (std::size_t at = 1; at < ones; ++at) {
      code = (code << 6U) | (static_cast<unsigned char>(text[at]) & 0x3FU);
    }
    text.remove_prefix(std::max(ones, 1U));
    characters.push_back({.code = code, .is_quoted = is_quoted});
    is_escaped = !is_quoted && !is_escaped && code == '\\';
  }
  return characters;
}

std::string pcre_character(char32_t code) {
  std::array<char, 8> digits{};
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), std::uint32_t{code}, 16).ptr;
  return "\\x{" + std::string(digits.data(), end) + "}";
}

// Translates \p{name} into an item of a PCRE2 character class. Returns an empty string if it is not supported.
std::string pcre_property(std::string_view name, bool is_negated) {
  constexpr std::string_view posix = " Lower Upper ASCII Alpha Digit Alnum Punct Graph Print Blank Cntrl XDigit Space ";
  constexpr std::string_view categories =
      " L Lu Ll Lt Lm Lo M Mn Mc Me N Nd Nl No P Pc Pd Ps Pe Pi Pf Po S Sm Sc Sk So Z Zs Cc Cf ";
  if (posix.contains(" " + std::string(name) + " ")) {
    std::string lower(name);
    std::ranges::transform(lower, lower.begin(), [](char c) { return static_cast<char>(c | 0x20); });
    return (is_negated ? "[:^" : "[:") + lower + ":]";
  }
  name.remove_prefix(name.starts_with("Is") ? 2 : 0);
  return categories.contains(" " + std::string(name) + " ") ? (is_negated ? "\\P{" : "\\p{") + std::string(name) + "}"
                                                            : "";
}

// A recursive descent parser that writes PCRE2's syntax as it goes. The first error ends the input, so every loop
// stops.
class RegexTranslator {
 public:
  explicit RegexTranslator(std::string_view expression) : input_(regex_characters(expression)) {}

  Result<TranslatedRegex> translate() {
    result_.pattern = alternatives().text;
    if (!is_at_end()) {
      refuse("a ) closes no group");
    }
    if (!error_.empty()) {
      return failure(ErrorCode::invalid, error_);
    }
    return std::move(result_);
  }

 private:
  static constexpr std::size_t depth_max = 32;

  struct Piece {
    std::string text;
    bool may_be_empty = false;
    bool is_repeatable = true;
    bool has_inner_capture = false;
    bool is_group = false;
    bool is_capture = false;
  };
  // The meaning of an escape sequence: either one character (`code`), or a character class item such as \d (`item`).
  struct Escaped {
    char32_t code = 0;
    std::string item = {};
  };

  void refuse(std::string_view problem) {
    if (error_.empty()) {
      error_ = problem;
    }
    at_ = input_.size();
  }
  [[nodiscard]] bool is_at_end() const { return at_ >= input_.size(); }
  // Returns the upcoming character if it is unquoted ASCII, and so may be a metacharacter. Otherwise returns 0.
  [[nodiscard]] char peek(std::size_t ahead = 0) const {
    const std::size_t at = at_ + ahead;
    return at < input_.size() && !input_[at].is_quoted && input_[at].code < 0x80 ? static_cast<char>(input_[at].code)
                                                                                 : '\0';
  }
  [[nodiscard]] bool is_next_in(std::string_view signs) const { return signs.contains(peek()); }
  bool take(std::string_view signs) {
    for (std::size_t ahead = 0; ahead < signs.size(); ++ahead) {
      if (peek(ahead) != signs[ahead]) {
        return false;
      }
    }
    at_ += signs.size();
    return true;
  }
  std::string take_run(std::string_view signs, std::size_t length_max = SIZE_MAX) {
    std::string run;
    for (; run.size() < length_max && is_next_in(signs); ++at_) {
      run.push_back(peek());
    }
    return run;
  }
  std::string take_name(std::string_view close) {
    std::string name = take_run("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789");
    if (name.empty() || name[0] <= '9' || !take(close)) {
      refuse("a name of letters and digits, and then " + std::string(close) + ", is expected");
    }
    return name;
  }

  Piece alternatives() {
    Piece all;
    bool may_branch_be_empty = true;
    while (!is_at_end() && peek() != ')') {
      if (take("|")) {
        all.text += '|';
        all.may_be_empty |= std::exchange(may_branch_be_empty, true);
        continue;
      }
      const Piece piece = repeated(atom());
      all.text += piece.text;
      all.has_inner_capture |= piece.has_inner_capture || piece.is_capture;
      may_branch_be_empty &= piece.may_be_empty;
    }
    all.may_be_empty |= may_branch_be_empty;
    return all;
  }

  Piece repeated(Piece piece) {
    if (!is_next_in("*+?{")) {
      return piece;
    }
    std::string quantifier(1, peek());
    ++at_;
    bool is_optional = quantifier != "+";
    if (quantifier == "{") {
      const std::string least = take_run("0123456789");
      quantifier += least + (take(",") ? "," + take_run("0123456789") : "") + "}";
      is_optional = least.find_first_not_of('0') == std::string::npos;
      if (least.empty() || !take("}")) {
        refuse("a { starts no repetition such as {2,3}; write \\{ for the character");
      }
    }
    const std::string mode = take_run("?+", 1);
    // Java and PCRE2 end a repetition differently after an empty iteration, and Java keeps captures after backtracking.
    if (!piece.is_repeatable || (quantifier != "?" && (piece.may_be_empty || piece.has_inner_capture))) {
      refuse("repeating an assertion, or a group that can be empty or has a capturing group inside, is not supported");
    } else if (mode == "+" && piece.is_group) {
      refuse("a possessive quantifier after a group is not supported");
    }
    piece.text += quantifier + mode;
    piece.may_be_empty |= is_optional;
    return piece;
  }

  Piece atom() {
    if (is_next_in("*+?{")) {
      refuse(std::string("a ") + peek() + " has nothing to repeat");
      return {};
    }
    if (take("(")) {
      return group();
    }
    if (take("[")) {
      return {.text = character_class()};
    }
    if (is_next_in("^$.")) {
      const char sign = peek();
      ++at_;
      return {.text = std::string(1, sign), .may_be_empty = sign != '.', .is_repeatable = sign == '.'};
    }
    if (!take("\\")) {
      return {.text = literal(input_[at_++].code)};
    }
    if (is_next_in("AzZbB")) {
      result_.has_word_boundary |= is_next_in("bB");
      return {.text = "\\" + take_run("AzZbB", 1), .may_be_empty = true, .is_repeatable = false};
    }
    if (is_next_in("123456789k")) {
      return back_reference();
    }
    const Escaped escaped = escape();
    return {.text = escaped.item.empty() ? literal(escaped.code) : "[" + escaped.item + "]"};
  }

  Piece back_reference() {
    std::size_t number = 0;
    if (take("k<")) {
      const auto found = result_.group_numbers.find(take_name(">"));
      number = found == result_.group_numbers.end() ? 0 : found->second;
    } else if (const std::string digits = take_run("0123456789"); digits.size() == 1) {
      number = static_cast<std::size_t>(digits[0] - '0');
    }
    if (!closed_groups_.contains(number) || ignores_case_) {
      refuse("a back reference must name an earlier group, by one digit or its name, and cannot follow (?i)");
    }
    return {.text = "\\g{" + std::to_string(number) + "}", .may_be_empty = true};
  }

  Piece group() {
    const bool ignored_case = ignores_case_;
    std::string opening;
    for (const std::string_view kind : {"?=", "?!", "?<=", "?<!", "?>"}) {
      opening = opening.empty() && take(kind) ? std::string(kind) : opening;
    }
    const bool is_atomic = !opening.empty();
    std::size_t number = 0;
    if (!is_atomic && (peek() != '?' || peek(1) == '<')) {
      number = ++result_.groups;
      if (take("?<") && !result_.group_numbers.emplace(take_name(">"), number).second) {
        refuse("two groups have the same name");
      }
    } else if (!is_atomic) {
      read_flags();
      if (take(")")) {  // The flags hold until the end of the enclosing group.
        return {.text = {}, .may_be_empty = true, .is_repeatable = false};
      }
      if (!take(":")) {
        refuse("this kind of group is not supported; the supported flags are i, s and d");
      }
      opening = "?:";
    }
    enter();
    Piece piece = alternatives();
    leave(")");
    ignores_case_ = ignored_case;
    if (is_atomic && piece.has_inner_capture) {  // Java keeps such a capture when it backtracks.
      refuse("a capturing group inside a lookaround or an atomic group is not supported");
    }
    piece.text = "(" + opening + piece.text + ")";
    piece.is_group = true;
    piece.is_capture = number != 0;
    piece.is_repeatable = !is_atomic || opening == "?>";
    piece.may_be_empty |= !piece.is_repeatable;
    if (number != 0) {
      closed_groups_.insert(number);
    }
    return piece;
  }

  // The flags s and d are ignored, because they affect only line breaks, which the text never contains.
  void read_flags() {
    take("?");
    ignores_case_ |= take_run("isd").contains('i');
    if (take("-") && take_run("isd").contains('i')) {
      ignores_case_ = false;
    }
  }

  void enter() {
    if (++depth_ > depth_max) {
      refuse("groups and classes are nested more than " + std::to_string(depth_max) + " deep");
    }
  }
  void leave(std::string_view close) {
    --depth_;
    if (!take(close)) {
      refuse("a " + std::string(close) + " is missing");
    }
  }

  // Returns a range for a character class, with the other case added under (?i). Java folds only ASCII letters, whereas
  // PCRE2's own (?i) would also match the Kelvin sign for k.
  [[nodiscard]] std::string range(char32_t first, char32_t last) const {
    std::string text = pcre_character(first) + "-" + pcre_character(last);
    for (const char32_t a : {U'a', U'A'}) {
      const char32_t from = std::max(first, a);
      const char32_t to = std::min<char32_t>(last, a + 25);
      if (ignores_case_ && from <= to) {
        text += pcre_character(from ^ 0x20U) + "-" + pcre_character(to ^ 0x20U);
      }
    }
    return text;
  }
  [[nodiscard]] std::string literal(char32_t code) const {
    return ignores_case_ ? "[" + range(code, code) + "]" : pcre_character(code);
  }

  // Parses a class after its opening bracket. PCRE2 has neither nested classes nor &&, so these become alternatives and
  // lookaheads.
  std::string character_class() {
    if (is_next_in(":.=") && is_posix_bracket()) {
      refuse("Java has no POSIX classes such as [:alpha:], and reads them as single characters; write \\p{Alpha}");
    }
    enter();
    const bool is_negated = take("^");
    bool is_plain = true;
    std::string conditions;
    std::string text = class_union(is_plain, true);
    while (take("&&")) {
      is_plain = false;
      conditions += "(?=" + text + ")";
      const bool is_bracketed = peek() == '[';
      text = is_bracketed && take("[") ? character_class() : class_union(is_plain, false);
      if (is_bracketed && !is_next_in("]") && !(peek() == '&' && peek(1) == '&')) {
        refuse("after &&, write either one class in brackets or characters without brackets");
      }
    }
    leave("]");
    if (is_negated && !is_plain) {  // Java 8 and Java 9 interpret such a class differently.
      refuse("a class that starts with ^ cannot contain && or another class");
    }
    return is_negated ? "(?:(?!" + text + ").)" : "(?:" + conditions + text + ")";
  }

  [[nodiscard]] bool is_posix_bracket() const {
    std::size_t ahead = 1;
    while (peek(ahead) >= 'a' && peek(ahead) <= 'z') {
      ++ahead;
    }
    return ahead > 1 && peek(ahead) == peek() && peek(ahead + 1) == ']';
  }

  // Parses a class's members up to ] or &&. A ] at the start of a class is a literal.
  std::string class_union(bool& is_plain, bool is_first) {
    std::string ranges;
    std::string others;
    for (bool is_start = is_first; !is_at_end() && (is_start || peek() != ']'); is_start = false) {
      if (peek() == '&' && (peek(1) == '&' || !is_first)) {
        break;
      }
      if (is_first && take("[")) {
        is_plain = false;
        others += "|" + character_class();
      } else if (peek() == '[') {
        refuse("after &&, write either one class in brackets or characters without brackets");
      } else if (const Escaped from = class_member(); !from.item.empty()) {
        others += "|[" + from.item + "]";
      } else if (peek() == '-' && peek(1) != ']' && peek(1) != '[' && take("-")) {
        const Escaped to = class_member();
        if (!to.item.empty() || to.code < from.code) {
          refuse("a range in a class ends before it begins");
        }
        ranges += range(from.code, to.code);
      } else {
        ranges += range(from.code, from.code);
      }
    }
    if (ranges.empty() && others.empty()) {
      refuse("a class, or one side of &&, is empty");
      return {};
    }
    // Atomic, so that members which overlap cause no backtracking.
    return others.empty() ? "[" + ranges + "]"
                          : "(?>" + (ranges.empty() ? others.substr(1) : "[" + ranges + "]" + others) + ")";
  }

  Escaped class_member() {
    if (take("\\")) {
      return escape();
    }
    return {.code = is_at_end() ? U'\0' : input_[at_++].code};
  }

  // Parses the escape sequence after a backslash.
  Escaped escape() {
    if (is_at_end()) {
      refuse("it ends with a backslash");
      return {};
    }
    const char sign = peek();
    const char32_t code = input_[at_++].code;
    if (std::string_view("dDwWsShH").contains(sign)) {
      return {.item = std::string{'\\', sign}};
    }
    if (const std::size_t control = std::string_view("tnrfae").find(sign); control != std::string_view::npos) {
      return {.code = static_cast<char32_t>("\t\n\r\f\a\x1B"[control])};
    }
    if (sign == 'p' || sign == 'P') {
      return property(sign == 'P');
    }
    if (sign == '0' || sign == 'x' || sign == 'u') {
      return {.code = numbered_character(sign)};
    }
    if ((sign >= '0' && sign <= '9') || ((sign | 0x20) >= 'a' && (sign | 0x20) <= 'z')) {
      refuse(std::string("\\") + sign + " is not supported here");
    }
    return {.code = code};
  }

  Escaped property(bool is_negated) {
    const std::string name = take("{") ? take_name("}") : take_run("LMNPSZ", 1);
    std::string item = pcre_property(name, is_negated);
    const bool has_case =
        name == "Lower" || name == "Upper" || name.ends_with("Lu") || name.ends_with("Ll") || name.ends_with("Lt");
    if (item.empty() || (has_case && ignores_case_)) {
      refuse("\\p{" + name + "} is not supported" + (item.empty() ? "" : " after (?i)"));
    }
    return {.item = std::move(item)};
  }

  char32_t numbered_character(char sign) {
    constexpr std::string_view hexadecimal = "0123456789abcdefABCDEF";
    std::string digits;
    bool is_complete = false;
    if (sign == '0') {
      digits = take_run("01234567", peek() <= '3' ? 3 : 2);
      is_complete = !digits.empty();
    } else if (sign == 'x' && take("{")) {
      digits = take_run(hexadecimal, 6);
      is_complete = !digits.empty() && take("}");
    } else {
      const std::size_t length = sign == 'x' ? 2 : 4;
      digits = take_run(hexadecimal, length);
      is_complete = digits.size() == length;
    }
    std::uint32_t code = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), code, sign == '0' ? 8 : 16);
    if (!is_complete || (code >= 0xD800 && code <= 0xDFFF) || code > 0x10FFFF) {
      refuse(std::string("\\") + sign + " is not followed by the number of a character");
    }
    return code;
  }

  std::vector<RegexCharacter> input_;
  std::size_t at_ = 0;
  std::size_t depth_ = 0;
  bool ignores_case_ = false;
  std::set<std::size_t> closed_groups_;
  TranslatedRegex result_;
  std::string error_;
};

}  // namespace

Result<TranslatedRegex> translate_java_regex(std::string_view expression) {
  if (expression.size() > java_regex_bytes_max) {
    return failure(ErrorCode::invalid, "it is longer than " + std::to_string(java_regex_bytes_max) + " bytes");
  }
  if (std::string storage; as_utf8(expression, storage) != expression) {
    return failure(ErrorCode::invalid, "it is not UTF-8");
  }
  return RegexTranslator(expression).translate();
}

}  // namespace quorate::auth
