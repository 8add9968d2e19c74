// Secrets: the passwords and tokens of a request, which a response may repeat and a reason must not.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace baton::push {

class Secrets {
 public:
  // Adds the path, the query's values and the password of a URL, each as it is written and decoded. Also
  // adds the password as Basic authentication sends it.
  void add_url(std::string_view url);
  // Adds the longer words of a header's value, such as the token of "Bearer TOKEN".
  void add_header_value(std::string_view value);

  // Returns about `bytes_max` bytes from the beginning of `text` as one harmless line, with *** in
  // the place of each secret.
  [[nodiscard]] std::string quote(std::string_view text, std::size_t bytes_max) const;

 private:
  std::vector<std::string> secrets_;
};

// Returns true if the URL has an @ behind what a parser takes for its host. That host may then be part
// of a password in which /, ?, # or @ is not percent-encoded.
bool has_stray_at_sign(std::string_view url);

}  // namespace baton::push
