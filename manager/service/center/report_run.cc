#include "manager/service/center/report_run.h"

#include <algorithm>

#include "common/base/hashes/content_hash.h"
#include "common/base/hashes/key_hash.h"

namespace baton::manager {

ReportRun report_run(const TaskAttributes& attributes,
                     std::span<const std::uint64_t> content_hash) {
  ReportRun run;
  run.count = static_cast<std::uint32_t>(content_hash.size());
  run.queue = attributes.queue;
  run.user = attributes.user;
  run.mark = attributes.mark;
  run.options = attributes.options;
  run.options.key.clear();
  run.options.uid.clear();
  std::string().swap(run.options.headers);  // Reports may wait long, so free the memory too.
  run.taken = attributes.taken;
  if (!attributes.options.key.empty()) run.key_hash = key_hash(attributes.options.key);
  run.producer = attributes.producer;
  run.seq = attributes.seq;
  run.waits = attributes.waits;
  run.only_waits = attributes.waits && !attributes.moved;
  run.maybe_at = attributes.maybe_at;
  if (run.waits) run.content_hash.assign(content_hash.begin(), content_hash.end());
  const bool same = std::ranges::all_of(content_hash, [&](std::uint64_t hash) {
    return content_bytes(hash) == content_bytes(content_hash.front());
  });
  if (same && run.count > 1) content_hash = content_hash.first(1);
  run.payload_bytes.reserve(content_hash.size());
  for (const std::uint64_t hash : content_hash) run.payload_bytes.push_back(content_bytes(hash));
  return run;
}

}  // namespace baton::manager
