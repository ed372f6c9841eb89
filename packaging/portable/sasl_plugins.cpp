// Makes the bundled Cyrus SASL library load the plugins beside it. It would otherwise look in Debian's directory.

#include <cstdlib>
#include <dlfcn.h>
#include <filesystem>
#include <sasl/sasl.h>
#include <string>

namespace {

[[gnu::constructor]] void use_bundled_plugins() {
  Dl_info library{};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread exists yet.
  if (std::getenv("SASL_PATH") == nullptr && ::dladdr(reinterpret_cast<void*>(&::sasl_set_path), &library) != 0) {
    std::string directory = std::filesystem::path(library.dli_fname).replace_filename("sasl2");
    (void)::sasl_set_path(SASL_PATH_TYPE_PLUGIN, directory.data());
  }
}

}  // namespace
