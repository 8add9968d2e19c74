#include "programs/node/process_metrics.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>

#include <sys/resource.h>
#include <unistd.h>

#include "common/storage/files/dropped_writes.h"

namespace baton::node {
namespace {

namespace fs = std::filesystem;

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

void add_memory(MetricList& list) {
  std::int64_t all_pages = 0;
  std::int64_t resident_pages = 0;
  if (!(std::ifstream("/proc/self/statm") >> all_pages >> resident_pages)) return;
  const std::int64_t page = ::sysconf(_SC_PAGESIZE);
  list.gauge("process_virtual_memory_bytes", "Virtual memory.", all_pages * page);
  list.gauge("process_resident_memory_bytes", "Resident memory.", resident_pages * page);
}

void add_files(MetricList& list) {
  std::error_code error;
  std::uint64_t open = 0;
  for (fs::directory_iterator file("/proc/self/fd", error), end; file != end;
       file.increment(error)) {
    ++open;
  }
  if (!error) list.gauge("process_open_fds", "Open files and sockets.", open);
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    list.gauge("process_max_fds", "Limit on open files and sockets.", limit.rlim_cur);
  }
}

}  // namespace

std::optional<std::uint64_t> count_dropped_writes(const std::string& data) {
  std::error_code error;
  std::uint64_t files = 0;
  for (fs::directory_iterator file(data + DroppedWrites::kFolder, error), end; file != end;
       file.increment(error)) {
    ++files;
  }
  if (error && error != std::errc::no_such_file_or_directory) return std::nullopt;
  return files;
}

void add_process_metrics(MetricList& list, WallTime started) {
  list.gauge("process_start_time_seconds", "Start time of the process, in seconds since 1970.",
             static_cast<double>(started.ms) / 1e3);
  if (rusage usage{}; ::getrusage(RUSAGE_SELF, &usage) == 0) {
    list.counter("process_cpu_seconds_total", "Processor time, user and system.",
                 seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime));
  }
  add_memory(list);
  add_files(list);
}

void add_store_metrics(MetricList& list, const std::string& data) {
  std::error_code error;
  std::uint64_t bytes = 0;
  const auto options = fs::directory_options::skip_permission_denied;  // lost+found
  for (fs::recursive_directory_iterator file(data, options, error), end; file != end;
       file.increment(error)) {
    std::error_code no_file;  // a folder, or removed meanwhile
    const std::uint64_t size = file->file_size(no_file);
    if (!no_file) bytes += size;
  }
  if (!error) list.gauge("baton_store_bytes", "Size of the files in the data directory.", bytes);
  if (const std::optional<std::uint64_t> files = count_dropped_writes(data)) {
    list.gauge("baton_dropped_writes", "Files with bytes that a start cut from the end of a log.",
               *files);
  }
  const fs::space_info disk = fs::space(data, error);
  if (error) return;
  list.gauge("baton_disk_free_bytes", "Free space on the data directory's disk.", disk.available);
  list.gauge("baton_disk_size_bytes", "Size of the data directory's disk.", disk.capacity);
}

}  // namespace baton::node
