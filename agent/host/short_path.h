// ShortPath: a second, short name for a work directory, by a link in a private folder of /tmp.
//
// Programs create sockets in TMPDIR, and the path of a socket has at most 107 bytes.
#pragma once

#include <memory>
#include <string>

#include "agent/exec/temporary_folder.h"

namespace baton::agent {

class ShortPath {
 public:
  // Removes the link that a killed agent has left. Makes none if the path of `directory` is short
  // already, or no temporary folder is writable. REQUIRES: we have the directory's lock.
  explicit ShortPath(std::string directory);

  // Returns the short name of `path`, which lies in the directory, or `path` if there is none.
  [[nodiscard]] std::string of(const std::string& path);
  // Creates the link again if somebody has removed it. Returns false if there is none.
  bool restore();
  // The folder with the link, or an empty string.
  [[nodiscard]] std::string folder() const { return folder_ ? folder_->path() : ""; }

 private:
  [[nodiscard]] std::string link() const;

  std::string directory_;
  std::unique_ptr<exec::TemporaryFolder> folder_;
};

}  // namespace baton::agent
