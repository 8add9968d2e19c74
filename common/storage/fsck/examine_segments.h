// Examines the files of log segments. Spares are not looked at, since nothing depends on them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/storage/fsck/examine_finding.h"
#include "common/storage/log/batch_reader.h"
#include "common/storage/segments/store.h"

namespace baton {

// Compares each segment in `files` with its record, and reports the first damaged byte range of each.
void examine_log_segments(leveldb::Env& files, const Store& store, const OnFinding& tell,
                          const OnProgress& progress);

// Returns the last intact batch of each log in `folder`, for a store that cannot be opened.
std::vector<StoredBatch> newest_in_log_segments(leveldb::Env& files, const std::string& folder);

// Sets the file and byte of a finding about a log, if its first batch lies in a segment.
void locate_finding(const Store& store, Finding& finding);

}  // namespace baton
