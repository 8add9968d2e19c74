#include "common/storage/segments/store.h"

#include <vector>

namespace baton {

Result<std::unique_ptr<Store>> Store::open(DurableEnv& env, const std::string& directory,
                                           const Options& options) {
  std::unique_ptr<Store> store(new Store(env, directory));
  store->uses_segments_ = options.segments;
  store->dropped_.before_keeping(options.before_drop);
  BATON_RETURN_IF_ERROR(store->open_keys(options.keys, store->dropped_));
  const Status recovered =
      store->segments_.recover(options.segments, store->dropped_, options.has_others);
  if (!recovered.ok())
    return Status(recovered.code(), recovered.message(), ErrorCause::kUnusableSegments);
  BATON_RETURN_IF_ERROR(store->dropped_.tidy());
  return store;
}

std::uint64_t Store::stored_bytes(std::uint64_t enough) const {
  std::uint64_t stored = 0;
  for (const std::string& folder : {directory_, segments_.directory()}) {
    std::vector<std::string> names;
    if (!env_.GetChildren(folder, &names).ok()) continue;
    const std::string prefix = folder + "/";
    for (const std::string& name : names) {
      if (stored >= enough) return stored;
      std::uint64_t bytes = 0;
      if (env_.GetFileSize(prefix + name, &bytes).ok()) stored += bytes;
    }
  }
  return stored;
}

}  // namespace baton
