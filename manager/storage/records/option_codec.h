// Encodes task options in an attribute block, with one field for each option that is set.
//
// docs/internals/storage-format.md lists the tags.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/base/task_options.h"

namespace baton::manager {

// Priority, with_completion and the delay have no tag in the table of options. They are fields of the
// block itself (record_codec.cc).
void write_options(ByteWriter& out, const TaskOptions& options);

// Reads one field's value. The caller checks that `in` is fully consumed. Returns
// unsupported_version for an unknown tag or failure policy.
Status read_option(std::uint8_t tag, ByteReader& in, TaskOptions& options);

}  // namespace baton::manager
