#include "replicated_log/formats/siphash.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::formats {
namespace {

// The key and the texts of the reference vectors are the bytes 0, 1, 2 and so on.
TEST(SipHash, gives_the_reference_values) {
  std::string text;
  const auto hash = [&text] { return siphash(text, 0x0706050403020100, 0x0f0e0d0c0b0a0908); };
  EXPECT_EQ(hash(), 0x726fdb47dd0e0e31U);
  for (char byte = 0; byte < 15; ++byte) {
    text.push_back(byte);
  }
  EXPECT_EQ(hash(), 0xa129ca6149be45e5U);
}

}  // namespace
}  // namespace quorate::formats
