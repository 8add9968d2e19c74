#include "manager/storage/stored_task.h"

namespace baton::manager {

StoredTask::StoredTask(std::string payload, TaskOptions options) {
  const auto own =
      std::make_shared<std::pair<std::string, TaskOptions>>(std::move(payload), std::move(options));
  payload_ = own->first;
  options_ = {own, own->second == no_options() ? &no_options() : &own->second};
}

const TaskOptions& StoredTask::no_options() {
  static const TaskOptions none;
  return none;
}

}  // namespace baton::manager
