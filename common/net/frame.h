// Encodes and decodes frames, the unit of every Baton connection. This code does no I/O.
//
// A frame consists of a 28-byte little-endian header, the metadata (a protobuf message determined
// by the type) and the payload (raw bytes, divided by lengths in the metadata):
//
//    0  "BTN"                 3  version (1)
//    4  type, 2 bytes         6  flags, 2 bytes, 0
//    8  request id, 8 bytes
//   16  metadata length      20  payload length
//   24  CRC32C of bytes 0-23, metadata and payload
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message_lite.h>

#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/net/transport.h"

namespace baton {

inline constexpr std::size_t kFrameHeaderBytes = 28;
inline constexpr std::uint8_t kFrameVersion = 1;
// The frame limit before the handshake: enough for a HELLO, but too small to abuse.
inline constexpr std::size_t kFrameBytesBeforeHello = 4096;
// The largest frame that any flag can allow, header excluded.
inline constexpr std::size_t kFrameBytesHardMax =
    frame_bytes_max_of(kPayloadBytesHardMax) + kHeadersBytesMax;
// Between copies, a frame may have a batch that was made of such a frame, and others beside it.
inline constexpr std::size_t kCopyFrameBytesMax = 2 * kFrameBytesHardMax;

// Appends one frame to `out`. The metadata is serialised straight into it.
// REQUIRES: metadata and payload are each shorter than 4 GiB.
void append_frame(std::string& out, v1::FrameType type, std::uint64_t request_id,
                  const google::protobuf::MessageLite& metadata,
                  std::span<const std::string_view> payload = {});

// Parses a frame's metadata, ignoring unknown fields. Returns invalid_argument if it is malformed
// or truncated, has trailing bytes, nests deeper than 16, or contains invalid UTF-8.
// A failure leaves `message` empty.
Status parse_metadata(std::string_view metadata, google::protobuf::MessageLite& message);

// Returns invalid_argument if a repeated field has more than `max` items.
Status check_items(std::string_view field, int items, std::size_t max);

// Splits `payload` into views of the given lengths. Returns invalid_argument unless the lengths add
// up to exactly its size.
Result<std::vector<std::string_view>> cut_payload(std::string_view payload,
                                                  std::span<const std::uint32_t> lengths);

// Why a connection's input was rejected.
enum class FrameFault : std::uint8_t {
  kNone,
  kBadMagic,    // an unknown protocol; gets no answer
  kHttp,        // HTTP; gets no answer
  kTls,         // TLS; gets no answer
  kBadVersion,  // a Baton frame of another version
  kBadHeader,   // frame type 0, or unknown flags
  kTooLarge,    // over the connection's frame limit
  kBadCrc,
};
std::string_view to_string(FrameFault fault);

// Returns true if a decoder's or connection's status stems from kBadMagic, kHttp or kTls.
bool is_foreign_protocol(const Status& status);

// Splits a byte stream into frames, regardless of how the input is chunked. It checks the size
// limit as soon as the header is complete, and touches no more memory than it has received. A fault
// is permanent: the decoder does not resynchronise.
class FrameDecoder {
 public:
  // Return false to stop and drop the remaining bytes. The frame is valid only during the call.
  using Sink = std::function<bool(const Frame&)>;

  explicit FrameDecoder(std::size_t frame_bytes_max = kFrameBytesBeforeHello)
      : frame_bytes_max_(frame_bytes_max) {}

  // Applies from the next header on. The sink may call it.
  void set_frame_bytes_max(std::size_t bytes) { frame_bytes_max_ = bytes; }
  [[nodiscard]] std::size_t frame_bytes_max() const { return frame_bytes_max_; }

  // Delivers every frame that `bytes` completes. Fails with bad_frame, too_large or
  // unsupported_version, and then always returns that error. fault() has the details.
  Status feed(std::string_view bytes, const Sink& sink);
  // Returns the place for the next bytes of an unfinished frame, which may be empty. Bytes that are
  // read into its front and then fed are not copied.
  [[nodiscard]] std::span<char> room() {
    return {buffer_.bytes.get() + buffer_.size, buffer_.capacity - buffer_.size};
  }

  [[nodiscard]] FrameFault fault() const { return fault_; }
  // Returns the number of buffered bytes of an incomplete frame.
  [[nodiscard]] std::size_t bytes_buffered() const { return buffer_.size; }

 private:
  // The beginning of an unfinished frame. It has no room beyond the frame's end.
  struct Buffer {
    std::unique_ptr<char[]> bytes;  // NOLINT(*-avoid-c-arrays): left uninitialised
    std::size_t size = 0;
    std::size_t capacity = 0;

    [[nodiscard]] std::string_view view() const { return {bytes.get(), size}; }
  };

  Status check_start(std::string_view bytes);
  Result<std::size_t> frame_size(std::string_view bytes);
  Result<std::size_t> bytes_wanted(std::string_view bytes);
  void buffer_up_to(std::size_t size, std::string_view& bytes);
  Status decode(std::string_view frame_bytes, const Sink& sink, bool& go_on);
  Status fail(FrameFault fault, ErrorCode code, std::string message);

  std::size_t frame_bytes_max_;
  Buffer buffer_;
  FrameFault fault_ = FrameFault::kNone;
  Status failure_;
};

// Returns the encoded ERROR frame to send before closing because of `fault`, or an empty string for
// a foreign protocol.
std::string fault_answer(FrameFault fault, const Status& failure, std::size_t frame_bytes_max);

// Convert between a Status and the message of an ERROR frame.
v1::Error to_error(const Status& status);
Status from_error(const v1::Error& error);

}  // namespace baton
