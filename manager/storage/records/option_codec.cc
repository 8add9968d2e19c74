#include "manager/storage/records/option_codec.h"

#include <array>
#include <string>
#include <type_traits>
#include <vector>

#include "common/base/options/task_option_table.h"

namespace baton::manager {
namespace {

// These are far above the validation limits, so that changing those keeps old records readable.
constexpr std::uint64_t kAfterReadMax = 1024;
constexpr std::uint64_t kSpanReadMax = std::uint64_t{1} << 62;

constexpr auto kOptionOfTag = [] {
  std::array<const TaskOption*, UINT8_MAX + 1> options{};
  for (const TaskOption& option : kTaskOptions) {
    if (option.tag != 0) options[option.tag] = &option;
  }
  return options;
}();

template <class Scalar>
void write_value(ByteWriter& out, const Scalar& value) {
  out.varint(to_scalar(value));
}
void write_value(ByteWriter& out, TaskId task) { out.u64(task.value()); }
void write_value(ByteWriter& out, const std::vector<TaskId>& tasks) {
  out.varint(tasks.size());
  for (const TaskId task : tasks) out.u64(task.value());
}
void write_value(ByteWriter& out, const std::vector<std::string>& labels) {
  for (const std::string& label : labels) out.sized(label);
}

template <class Scalar>
void read_value(ByteReader& in, Scalar& value) {
  value = from_scalar<Scalar>(in.varint_max(std::is_class_v<Scalar> ? kSpanReadMax : UINT32_MAX));
}
void read_value(ByteReader& in, std::string& text) { text = in.bytes(in.remaining()); }
void read_value(ByteReader& in, TaskId& task) { task = TaskId(in.u64()); }
void read_value(ByteReader& in, std::vector<TaskId>& tasks) {
  const std::uint64_t count = in.varint_max(kAfterReadMax);
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) tasks.emplace_back(in.u64());
}
void read_value(ByteReader& in, std::vector<std::string>& labels) {
  while (in.ok() && !in.at_end()) labels.emplace_back(in.sized());
}

}  // namespace

void write_options(ByteWriter& out, const TaskOptions& options) {
  for_each_set_option(options, [&]<class T>(const TaskOption& option, const T& value) {
    if (option.tag == 0) return;
    out.u8(option.tag);
    if constexpr (std::is_same_v<T, std::string>) {
      out.sized(value);
    } else {
      std::string bytes;
      ByteWriter field(bytes);
      write_value(field, value);
      if (option.is(&TaskOptions::parent)) field.u64(options.parent_token.value());
      out.sized(bytes);
    }
  });
}

Status read_option(std::uint8_t tag, ByteReader& in, TaskOptions& options) {
  const TaskOption* option = kOptionOfTag[tag];
  if (option == nullptr) {
    return {ErrorCode::kUnsupportedVersion,
            "a task has attributes of a newer Baton (tag " + std::to_string(tag) + ")"};
  }
  if (option->type.kind == ValueKind::kChoice && ByteReader(in).varint() > option->type.max)
    return {ErrorCode::kUnsupportedVersion, "a task has a policy of a newer Baton"};
  option->with_value(options, [&in](auto& value) { read_value(in, value); });
  if (option->is(&TaskOptions::parent)) options.parent_token = Token(in.u64());
  return {};
}

}  // namespace baton::manager
