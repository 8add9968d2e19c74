// ScratchArena: memory on the stack for messages that live only during one call. Building or parsing
// them allocates nothing until it is used up.
#pragma once

#include <array>
#include <cstddef>

#include <google/protobuf/arena.h>

namespace baton::center {

class ScratchArena {
 public:
  ScratchArena() : arena_(block_.data(), block_.size()) {}

  // The message lives as long as the arena.
  template <class Message>
  Message& make() {
    return *google::protobuf::Arena::CreateMessage<Message>(&arena_);
  }

 private:
  alignas(std::max_align_t) std::array<char, std::size_t{16} << 10> block_;
  google::protobuf::Arena arena_;
};

}  // namespace baton::center
