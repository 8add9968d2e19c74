// FenceFile records the highest fencing token seen so far in a file, and rejects smaller ones.
//
// pass() compares the token, records it and keeps the file locked. Other passes wait until the
// FenceFile is destroyed and every process that inherited its descriptor has exited. Work done
// under the lock therefore happens in token order, though one token may pass repeatedly.
//
// A new record is written to a scratch file, synced and renamed, and the folder is synced, before
// pass() returns. A crash leaves either the old or the new record. A file without a complete record
// is reported as damaged and left untouched; it is never treated as empty.
//
// Because the file is replaced, its folder must be writable and it must have only one hard link.
// Symbolic links are followed. Locking uses flock(2), so use a local file system, not NFS. Never
// remove the file while the fence is in use.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

class FenceFile {
 public:
  // Waits for the lock, for at most `wait` if given, and then checks and records `token`. The
  // timeout uses SIGALRM, so a process may make only one call at a time. On failure the token is
  // not recorded, except that after `unavailable` it may be. Errors:
  // - claim_superseded: the file has a larger token; the message names both
  // - deadline_exceeded: another process held the file until the timeout
  // - data_loss: the file is damaged
  // - unsupported_version: a newer Baton wrote it
  // - not_found: the folder does not exist
  // - denied: no permission
  // - invalid_argument: the path is not a regular file, or has several hard links
  // - unavailable: any other failure, such as a full disk or an I/O error
  static Result<FenceFile> pass(const std::string& path, Token token, std::optional<Millis> wait);

  FenceFile(FenceFile&& other) noexcept;
  FenceFile& operator=(FenceFile&& other) = delete;
  ~FenceFile();

  // Any process with a copy of this descriptor also holds the fence.
  [[nodiscard]] int descriptor() const { return descriptor_; }
  // Keeps the lock across exec, unless the new program closes its inherited descriptors (see
  // programs/baton/fence/fence_keeper.h).
  Status keep_over_exec() const;

 private:
  explicit FenceFile(int descriptor) : descriptor_(descriptor) {}

  int descriptor_;
};

// Parses a decimal token, as found in BATON_TOKEN. Returns invalid_argument unless it is a nonzero
// 64-bit number.
Result<Token> parse_token(std::string_view text);

// Encode and decode the single line of a fence file.
std::string fence_record(Token token);
Result<Token> parse_fence_record(std::string_view text);

}  // namespace baton
