#include "common/base/labels.h"

#include <algorithm>

namespace baton {
namespace {

bool is_label_byte(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
         std::string_view("-_.:/+=").find(c) != std::string_view::npos;
}

}  // namespace

Status validate_label(std::string_view label) {
  if (label.empty()) return {ErrorCode::kInvalidArgument, "a label is empty"};
  if (label.size() > kLabelBytesMax) {
    return {ErrorCode::kInvalidArgument, "a label has " + std::to_string(label.size()) +
                                             " bytes, the limit is " +
                                             std::to_string(kLabelBytesMax)};
  }
  if (std::ranges::all_of(label, is_label_byte)) return {};
  return {ErrorCode::kInvalidArgument,
          "a label may only have A-Z a-z 0-9 - _ . : / + = (give several labels one by one)"};
}

Status validate_labels(const std::vector<std::string>& labels, std::size_t count_max) {
  if (labels.size() > count_max) {
    return {ErrorCode::kInvalidArgument, "there are " + std::to_string(labels.size()) +
                                             " labels, the limit is " + std::to_string(count_max)};
  }
  for (const std::string& label : labels) BATON_RETURN_IF_ERROR(validate_label(label));
  return {};
}

bool same_ignoring_case(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

}  // namespace baton
