#include "manager/service/peers/fetched_frame.h"

#include <cstdint>
#include <memory>
#include <string>

#include "common/base/wire/wire_options.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

bool are_same_options(const TaskOptions& a, const TaskOptions& b) { return &a == &b || a == b; }

Status failure_at_peer(const v1::FetchedItem& item) {
  return {from_wire(item.code()), "the manager that keeps the record cannot give it"};
}

}  // namespace

void FetchedWriter::add(const LogStore::Tasks& tasks) {
  pieces_.reserve(tasks.size());
  const TaskOptions* run = nullptr;  // The options of the last item, if it may grow.
  for (const Result<StoredTask>& task : tasks) {
    if (!task.ok()) {
      message_.add_item()->set_code(to_wire(task.status().code()));
      run = nullptr;
      continue;
    }
    const std::string_view payload = task.value().payload();
    const TaskOptions& options = task.value().options();
    if (run != nullptr && payload.size() <= room_ && are_same_options(*run, options)) {
      lengthen_run(static_cast<std::uint32_t>(payload.size()),
                   message_.mutable_item(message_.item_size() - 1));
      room_ -= payload.size();
      pieces_.push_back(payload);
      run = &options;
      continue;
    }
    v1::FetchedItem& item = *message_.add_item();
    if (!are_same_options(options, StoredTask::no_options()))
      to_wire(options, item.mutable_options());
    run = attach(payload, item) && runs_ ? &options : nullptr;
  }
}

void FetchedWriter::add(const Result<ResultContent>& result) {
  v1::FetchedItem& item = *message_.add_item();
  if (!result.ok()) return item.set_code(to_wire(result.status().code()));
  item.set_content_type(result.value().content_type);
  attach(result.value().bytes, item);
}

bool FetchedWriter::attach(std::string_view bytes, v1::FetchedItem& item) {
  const std::size_t needed = bytes.size() + item.ByteSizeLong();  // Options may be the larger part.
  if (needed > room_) {
    item.Clear();
    item.set_code(v1::RETRY_LATER);
    return false;
  }
  room_ -= needed;
  item.set_length(static_cast<std::uint32_t>(bytes.size()));
  pieces_.push_back(bytes);
  return true;
}

Status FetchedReader::check(std::size_t items) const {
  const auto is_valid_run = [](const v1::FetchedItem& run) {
    return run.code() == v1::OK && has_valid_lengths(run);
  };
  BATON_ASSIGN_OR_RETURN(const std::size_t found,
                         count_items("item", message_.item(), items, is_valid_run));
  if (found != items) return {ErrorCode::kInvalidArgument, "the answer has too few items"};
  std::uint64_t bytes = 0;
  for (const v1::FetchedItem& item : message_.item()) {
    if (item.code() != v1::OK) continue;
    for (std::uint32_t i = 0; i < run_size(item); ++i) bytes += length_in_run(item, i);
  }
  if (bytes == payload_.size()) return {};
  return {ErrorCode::kInvalidArgument, "the lengths do not add up to the payload"};
}

LogStore::Tasks FetchedReader::tasks() {
  LogStore::Tasks tasks;
  tasks.reserve(sum_of_run_sizes(message_.item()));
  std::size_t at = 0;
  for (const v1::FetchedItem& item : message_.item()) {
    if (item.code() != v1::OK) {
      tasks.emplace_back(failure_at_peer(item));
      continue;
    }
    const TaskOptions& options =
        item.has_options() ? options_.emplace_front(from_wire<TaskOptions>(item.options()))
                           : StoredTask::no_options();
    const std::shared_ptr<const TaskOptions> unowned(std::shared_ptr<void>(), &options);
    for (std::uint32_t i = 0; i < run_size(item); ++i) {
      const std::uint32_t length = length_in_run(item, i);
      tasks.emplace_back(StoredTask(payload_.substr(at, length), unowned));
      at += length;
    }
  }
  return tasks;
}

Result<ResultContent> FetchedReader::result() const {
  const v1::FetchedItem& item = message_.item(0);
  if (item.code() != v1::OK) return failure_at_peer(item);
  return ResultContent{std::string(payload_), item.content_type()};
}

}  // namespace baton::manager
