// TextDecoder incrementally decodes text files as editors, Windows and spreadsheets save them.
//
// It strips a leading byte order mark, and converts the text to UTF-8 if the mark is that of
// UTF-16. Input without a mark passes through unchanged.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

class TextDecoder {
 public:
  // Decodes the next bytes and appends them to `text`. Up to three bytes may be held back for the
  // next call. Returns invalid_argument for malformed UTF-16 or for UTF-32, after which the decoder
  // is unusable.
  Status add(std::string_view bytes, std::string& text);
  // Call at the end of the file.
  Status end(std::string& text);

 private:
  enum class Form : std::uint8_t { kUnknown, kAsItIs, kUtf16Little, kUtf16Big };

  [[nodiscard]] bool may_be_mark() const;
  Status recognise(std::string& text);
  Status convert(std::string& text);

  Form form_ = Form::kUnknown;
  std::string held_;             // input that is not decoded yet
  std::uint32_t surrogate_ = 0;  // a pending high surrogate, or 0
};

}  // namespace baton
