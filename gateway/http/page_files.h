// The files of the page, which the build puts into the program (web/CMakeLists.txt).
#pragma once

#include <span>
#include <string_view>

namespace baton::http {

struct PageFile {
  std::string_view path;  // "/index.html"; those below "/assets/" have a hash in their names
  std::string_view bytes;
};

// Always contains "/index.html". In a build without npm, that file explains what is missing.
std::span<const PageFile> page_files();

}  // namespace baton::http
