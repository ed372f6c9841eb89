#include "support/auth/jaas.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <set>
#include <system_error>
#include <utility>

#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::auth {
namespace {

struct JaasToken {
  enum class Kind { end, word, quoted, sign };
  Kind kind = Kind::end;
  std::string text;

  [[nodiscard]] bool is(char sign) const { return kind == Kind::sign && text[0] == sign; }
  [[nodiscard]] bool is_text() const { return kind == Kind::word || kind == Kind::quoted; }
};

// A recursive descent parser with one token of look-ahead. The first error ends the input, so every loop stops.
class JaasParser {
 public:
  JaasParser(std::string_view text, const JaasProperties& properties) : rest_(text), properties_(properties) {}

  Result<JaasFile> parse() {
    JaasFile file;
    std::set<std::string> names;
    advance();
    while (token_.kind != JaasToken::Kind::end) {
      if (token_.is_text() && !names.insert(token_.text).second) {
        reject("an earlier section has the same name");
      }
      file.sections.push_back(parse_section());
    }
    if (!error_.empty()) {
      return failure(ErrorCode::invalid, error_);
    }
    return file;
  }

 private:
  JaasSection parse_section() {
    JaasSection section;
    section.name = take_text("the name of a section");
    take_sign('{');
    while (error_.empty() && !token_.is('}')) {
      section.modules.push_back(parse_module());
    }
    take_sign('}');
    take_sign(';');
    return section;
  }

  JaasModule parse_module() {
    constexpr std::array<std::string_view, 4> flags = {"required", "requisite", "sufficient", "optional"};
    JaasModule login;
    login.class_name = take_text("the class of a login module, or '}'");
    if (std::ranges::none_of(flags, [&](std::string_view flag) { return lower(token_.text) == flag; })) {
      reject("expected required, requisite, sufficient or optional");
    }
    advance();
    while (error_.empty() && !token_.is(';')) {
      std::string name = take_text("the name of an option, or ';' after the last option");
      take_sign('=');
      token_.text = expand(token_.text);
      login.options.insert_or_assign(std::move(name), take_text("a value in double quotes"));
    }
    take_sign(';');
    return login;
  }

  std::string expand(std::string_view value) {
    std::string expanded;
    while (true) {
      const std::size_t begin = value.find("${");
      const bool is_doubled = begin != std::string_view::npos && value.substr(begin).starts_with("${{");
      const std::size_t end = value.find(is_doubled ? "}}" : "}", begin);
      if (end == std::string_view::npos) {
        return expanded.append(value);
      }
      expanded.append(value.substr(0, is_doubled ? end + 1 : begin));  // Java leaves ${{...}} as it is.
      if (!is_doubled) {
        expanded.append(property(value.substr(begin + 2, end - begin - 2)));
      }
      value.remove_prefix(end + 1);
    }
  }

  std::string_view property(std::string_view name) {
    if (name == "/" || name == "file.separator") {
      return "/";
    }
    const auto found = properties_.find(name);
    if (found != properties_.end()) {
      return found->second;
    }
    if (error_.empty()) {
      error_ = at_line("a value uses ${...} with an unknown property; write the value itself");
    }
    return {};
  }

  std::string take_text(std::string_view what) {
    if (!token_.is_text()) {
      reject("expected " + std::string(what));
    }
    std::string text = std::move(token_.text);
    advance();
    return text;
  }

  void take_sign(char sign) {
    if (!token_.is(sign)) {
      reject(std::string("expected '") + sign + "'");
    }
    advance();
  }

  [[nodiscard]] std::string at_line(const std::string& problem) const {
    return "line " + std::to_string(line_) + ": " + problem;
  }

  void reject(const std::string& problem) {
    if (error_.empty()) {
      error_ = at_line(problem);
    }
    token_ = {};
  }

  static bool begins_word(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '$' || c == '_' || c == '*' ||
           static_cast<unsigned char>(c) >= 0x80;
  }
  static bool continues_word(char c) { return begins_word(c) || (c >= '0' && c <= '9') || c == '.' || c == '-'; }

  void skip(std::size_t count) {
    const std::string_view skipped = rest_.substr(0, count);
    line_ += static_cast<std::size_t>(std::ranges::count(skipped, '\n'));
    rest_.remove_prefix(skipped.size());
  }

  void skip_blanks_and_comments() {
    while (!rest_.empty() && error_.empty()) {
      if (static_cast<unsigned char>(rest_[0]) <= ' ') {
        skip(1);
      } else if (rest_.starts_with(byte_order_mark)) {  // Concatenated files may have one in the middle.
        skip(byte_order_mark.size());
      } else if (rest_.starts_with("/*")) {
        const std::size_t end = rest_.find("*/", 2);
        if (end == std::string_view::npos) {
          reject("a comment is not closed");
        } else {
          skip(end + 2);
        }
      } else if (rest_.starts_with("//")) {
        skip(rest_.find_first_of("\r\n"));
      } else {
        return;
      }
    }
  }

  void advance() {
    skip_blanks_and_comments();
    token_ = {};
    if (rest_.empty() || !error_.empty()) {
      return;
    }
    if (rest_[0] == '"') {
      read_quoted();
      return;
    }
    const bool is_word = begins_word(rest_[0]);
    const auto length = is_word ? std::ranges::find_if_not(rest_, continues_word) - rest_.begin() : 1;
    token_ = {.kind = is_word ? JaasToken::Kind::word : JaasToken::Kind::sign,
              .text = std::string(rest_.substr(0, static_cast<std::size_t>(length)))};
    skip(token_.text.size());
    reject_slip();
  }

  // Java takes pasted spaces and quotes for letters. They would silently become part of a section's name, a user or a
  // password.
  void reject_slip() {
    const auto has = [this](std::string_view part) { return token_.text.contains(part); };
    if (token_.is('#')) {
      reject("a comment must begin with // and not with #");
    } else if (has("\u00A0") || has("\u200B") || has("\u202F")) {
      reject("there is a no-break space or another invisible character; replace it by a plain space");
    } else if (has("\u2018") || has("\u2019") || has("\u201C") || has("\u201D")) {
      reject("there are typographic quotes; replace them by plain double quotes");
    }
  }

  void read_quoted() {
    skip(1);
    token_.kind = JaasToken::Kind::quoted;
    while (!rest_.empty() && rest_[0] != '\n' && rest_[0] != '\r') {
      const char c = rest_[0];
      skip(1);
      if (c == '"') {
        return;
      }
      if (c == '\\' && !rest_.empty()) {
        read_escape();
      } else {
        token_.text.push_back(c);
      }
    }
    reject("a quoted text is not closed");
  }

  // Reads an escape as java.io.StreamTokenizer does: a C escape letter, up to three octal digits, or else the character
  // itself.
  void read_escape() {
    const std::size_t digits_max = rest_[0] <= '3' ? 3 : 2;
    unsigned code = 0;
    std::size_t digits = 0;
    for (; digits < std::min(digits_max, rest_.size()) && rest_[digits] >= '0' && rest_[digits] <= '7'; ++digits) {
      code = code * 8 + static_cast<unsigned>(rest_[digits] - '0');
    }
    if (digits == 0) {
      const std::size_t letter = std::string_view("abfnrtv").find(rest_[0]);
      token_.text.push_back(letter == std::string_view::npos ? rest_[0] : "\a\b\f\n\r\t\v"[letter]);
    } else if (code < 0x80) {
      token_.text.push_back(static_cast<char>(code));
    } else {
      token_.text.push_back(static_cast<char>(0xC0U | (code >> 6U)));
      token_.text.push_back(static_cast<char>(0x80U | (code & 0x3FU)));
    }
    skip(std::max<std::size_t>(digits, 1));
  }

  std::string_view rest_;
  const JaasProperties& properties_;
  std::size_t line_ = 1;
  JaasToken token_;
  std::string error_;
};

}  // namespace

std::string_view JaasModule::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::string_view("") : std::string_view(found->second);
}

bool JaasModule::is_true(std::string_view name) const {
  return lower(option(name)) == "true";
}

bool JaasModule::is_kerberos() const {
  return class_name.ends_with("Krb5LoginModule");
}

std::map<std::string, std::string, std::less<>> JaasSection::users() const {
  constexpr std::string_view prefix = "user_";
  std::map<std::string, std::string, std::less<>> passwords;
  for (const JaasModule& login : modules) {
    for (const auto& [key, value] : login.options) {
      if (key.starts_with(prefix)) {
        passwords.insert_or_assign(key.substr(prefix.size()), value);
      }
    }
  }
  return passwords;
}

const JaasModule* JaasSection::kerberos() const {
  const auto found = std::ranges::find_if(modules, &JaasModule::is_kerberos);
  return found == modules.end() ? nullptr : &*found;
}

const JaasModule* JaasSection::digest_login() const {
  const auto found =
      std::ranges::find_if(modules, [](const JaasModule& login) { return login.options.contains("username"); });
  return found == modules.end() ? nullptr : &*found;
}

const JaasSection* JaasFile::find(std::string_view name) const {
  const auto found = std::ranges::find(sections, name, &JaasSection::name);
  return found == sections.end() ? nullptr : &*found;
}

Result<JaasFile> parse_jaas(std::string_view text, const JaasProperties& properties) {
  if (text.size() > jaas_bytes_max) {
    return failure(ErrorCode::invalid, "the file is larger than 1 MiB");
  }
  const Result<std::string> decoded = decode_text(text);
  if (!decoded) {
    return std::unexpected(decoded.error());
  }
  return JaasParser(*decoded, properties).parse();
}

JaasProperties environment_properties() {
  JaasProperties properties;
  for (const auto& [name, variable] : {std::pair("user.home", "HOME"), std::pair("user.name", "USER")}) {
    if (const char* value = std::getenv(variable)) {
      properties.emplace(name, value);
    }
  }
  return properties;
}

std::string path_of_url(std::string_view path_or_url) {
  const std::size_t prefix = path_or_url.starts_with("file:///") ? 7 : path_or_url.starts_with("file:") ? 5 : 0;
  return std::string(path_or_url.substr(prefix));
}

Result<JaasFile> load_jaas(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
  std::string text(file ? jaas_bytes_max + 1 : 0, '\0');
  if (file) {
    text.resize(std::fread(text.data(), 1, text.size(), file.get()));
  }
  if (!file || std::ferror(file.get()) != 0) {
    const int error = errno;
    return failure(error == ENOENT ? ErrorCode::not_found : ErrorCode::io,
                   "cannot read the JAAS file " + path + ": " + std::generic_category().message(error));
  }
  Result<JaasFile> parsed = parse_jaas(text, environment_properties());
  if (!parsed) {
    return failure(ErrorCode::invalid, "JAAS file " + path + ", " + parsed.error().message);
  }
  return parsed;
}

}  // namespace quorate::auth
