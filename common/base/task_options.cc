#include "common/base/task_options.h"

namespace baton {

bool is_tombstone_name(std::string_view name) {
  constexpr std::string_view kEnd = " deleted";
  if (!name.ends_with(kEnd)) return false;
  name.remove_suffix(kEnd.size());
  const std::size_t at = name.find_last_not_of("0123456789");
  return at != std::string_view::npos && name[at] == '@' && at + 1 < name.size();
}

}  // namespace baton
