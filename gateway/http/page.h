// Page: the responses for the files of the page, from memory. Each is compressed once.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/message.h"

namespace baton::http {

class Page {
 public:
  // Returns nullopt if there is no such file.
  std::optional<Response> file_for(const Request& request);

 private:
  std::map<std::string_view, std::string> gzipped_;
};

}  // namespace baton::http
