#pragma once

// Shows a person the characters that have no shape, look like a space or reorder a line. They are written as \u200B,
// which means the same in a JSON string. console/src/console/shell/visible.ts has the same rules, and both are tested
// against testdata/visible.tsv. Control characters and malformed bytes are left to the caller.

#include <functional>
#include <string>
#include <string_view>

namespace quorate {

// Replaces each invisible character by what `spell` returns for its bytes. Joiners, variation selectors and wide spaces
// stay where they are an ordinary part of an emoji or a script.
[[nodiscard]] std::string replace_invisible(std::string_view text,
                                            const std::function<std::string(std::string_view)>& spell);

// For any text. Applying it again changes nothing.
[[nodiscard]] std::string visible_text(std::string_view text);

// For a name or a path. It also escapes a space at either end of a name or beside another space, and a backslash that
// could be taken for an escape, so it must be applied only once.
[[nodiscard]] std::string visible_name(std::string_view path);

// For a sentence that may contain paths. It also escapes a space at the end of such a path, which it recognizes by the
// punctuation or the second space that follows.
[[nodiscard]] std::string visible_message(std::string_view message);

}  // namespace quorate
