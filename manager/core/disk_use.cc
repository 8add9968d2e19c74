#include "manager/core/disk_use.h"

#include <algorithm>
#include <functional>
#include <vector>

namespace baton::manager {
namespace {

struct DiskPart {
  std::uint64_t bytes = 0;
  const char* name = "";
  const char* advice = "";
};

DiskPart garbage_part(const DiskUse& use) {
  switch (use.hold) {
    case DiskUse::Hold::kBackup:
      return {use.garbage, "garbage that a backup holds", "wait for the backup to end"};
    case DiskUse::Hold::kCenterAway:
      return {use.garbage, "garbage that cannot be collected without the center",
              "bring the center back"};
    case DiskUse::Hold::kNoRoom:
      return {use.garbage, "garbage whose collection needs more free space"};
    case DiskUse::Hold::kNone:
      break;
  }
  return {use.garbage, "garbage that is being collected", "try again in a few seconds"};
}

std::vector<DiskPart> largest_parts(const DiskUse& use) {
  std::vector<DiskPart> parts{
      {use.unfinished, "waiting or dead tasks", "consume tasks or purge dead ones to free space"},
      {use.results, "kept results, checkpoints, logs and finished tasks",
       "lower a queue's keep_count or keep_bytes"},
      {use.topics, "topics", "let topics keep less"},
      garbage_part(use),
      {use.scattered, "garbage among kept records"},
      {use.unexamined, "records that the center has yet to be asked about"},
      {use.other_files, "other programs' files"}};
  std::erase_if(parts, [](const DiskPart& part) { return part.bytes >> 20 == 0; });
  std::ranges::sort(parts, std::greater(), &DiskPart::bytes);
  return parts;
}

}  // namespace

std::uint64_t DiskUse::own() const {
  return unfinished + results + topics + garbage + scattered + unexamined;
}

std::string DiskUse::describe() const {
  const std::vector<DiskPart> parts = largest_parts(*this);
  std::string text;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const char* before = i + 1 == parts.size() ? " and by " : ", by ";
    text += i == 0 ? "the room is taken by " : before;
    text += parts[i].name + (" (" + std::to_string(parts[i].bytes >> 20)) + " MiB)";
  }
  return text;
}

std::string DiskUse::advice() const {
  for (const DiskPart& part : largest_parts(*this)) {
    if (*part.advice != '\0') return part.advice;
  }
  return {};
}

}  // namespace baton::manager
