// Replaces operator new for baton_sim, which has one thread and makes millions of small objects.
// A small block is kept for the next object of its size. Builds with a sanitizer leave this file out.
#include <array>
#include <cstddef>
#include <cstdlib>
#include <new>

#include "common/base/check.h"

namespace {

// Precedes each block.
struct alignas(std::max_align_t) Header {
  std::size_t units;  // The size of the block with its header, or 0 while the block is free.
  Header* next_free;
};

std::array<Header*, 256> free_lists{};  // by units

}  // namespace

void* operator new(std::size_t bytes) {
  const std::size_t units = bytes / sizeof(Header) + 2;
  Header* header = units < free_lists.size() ? free_lists[units] : nullptr;
  if (header != nullptr) {
    free_lists[units] = header->next_free;
    __builtin_prefetch(header->next_free);
  } else {
    header = static_cast<Header*>(reallocarray(nullptr, units, sizeof(Header)));
    if (header == nullptr) throw std::bad_alloc();
  }
  header->units = units;
  return header + 1;
}

void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  Header* header = static_cast<Header*>(block) - 1;
  const std::size_t units = header->units;
  BATON_CHECK(units != 0);  // The block is deleted twice.
  if (units >= free_lists.size()) return std::free(header);
  *header = {.units = 0, .next_free = free_lists[units]};
  free_lists[units] = header;
}

void operator delete(void* block, std::size_t /*bytes*/) noexcept { operator delete(block); }
