#include "manager/storage/records/task_reader.h"

#include <utility>

namespace baton::manager {

Result<StoredTask> TaskReader::read(Offset offset) {
  // The checksum of an intact batch has covered the payload already.
  if (!batch_->intact()) BATON_RETURN_IF_ERROR(batch_->task(offset).status());
  const TaskBatch::TaskRecord record = batch_->unverified_task(offset);
  if (record.attributes.data() != decoded_) BATON_RETURN_IF_ERROR(decode(record.attributes));
  return StoredTask(record.payload, options_);
}

Status TaskReader::decode(std::string_view attributes) {
  if (batch_->intact() && has_no_options(attributes)) {
    options_ = {batch_, &StoredTask::no_options()};
  } else {
    BATON_ASSIGN_OR_RETURN(TaskOptions options, decode_options(attributes));
    const auto both = std::make_shared<std::pair<std::shared_ptr<const TaskBatch>, TaskOptions>>(
        batch_, std::move(options));
    const bool none = both->second == StoredTask::no_options();
    options_ = {both, none ? &StoredTask::no_options() : &both->second};
  }
  decoded_ = attributes.data();
  return {};
}

}  // namespace baton::manager
