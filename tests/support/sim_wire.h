// SimWire: one simulated TCP connection, as the two kernels and the network between them see it.
//
// Bytes of a direction arrive in order, in segments cut by chance, each after a delay. What a
// process sent survives it in here, as it would in its kernel. The process's own view is
// SimConnection (sim_network.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

class SimNetwork;

// A process's end of a wire.
class WireEnd {
 public:
  virtual ~WireEnd() = default;
  virtual void on_wire_bytes(std::string_view bytes) = 0;
  // Called when the other process has consumed some of the sent bytes.
  virtual void on_wire_taken() = 0;
  // Called once, when no more bytes can be sent or received.
  virtual void on_wire_ended(const Status& why) = 0;
};

class SimWire : public std::enable_shared_from_this<SimWire> {
 public:
  static constexpr std::size_t kConnector = 0;
  static constexpr std::size_t kAcceptor = 1;

  SimWire(SimNetwork& network, std::uint64_t id, std::string connector_host,
          std::string acceptor_host);

  void attach(std::size_t side, std::weak_ptr<WireEnd> end) { sides_[side].end = std::move(end); }
  [[nodiscard]] std::uint64_t id() const { return id_; }
  [[nodiscard]] const std::string& host(std::size_t side) const { return sides_[side].host; }

  // ---- Process operations ----
  void send(std::size_t side, std::string_view bytes);
  // Closes gracefully: all sent bytes arrive before the end of the stream.
  void close(std::size_t side);
  // The process has taken `bytes` that arrived: the window opens.
  void consumed(std::size_t side, std::size_t bytes);
  // Bytes sent from `side` that the other process has not taken.
  [[nodiscard]] std::size_t outstanding(std::size_t side) const { return sides_[side].outstanding; }

  // ---- Simulation controls ----
  // The process died and its kernel ends the connection, sometimes dropping bytes already sent.
  void abort(std::size_t side);
  // The machine is gone, or has forgotten the connection: the other side hears nothing.
  void vanish(std::size_t side);
  // Fails both ends at once. Bytes in flight are lost.
  void reset();
  // Resets after `bytes` more have arrived from `side`, usually in the middle of a frame.
  void cut_after(std::size_t side, std::size_t bytes) { sides_[side].cut_after = bytes; }
  void disarm() { sides_[0].cut_after = sides_[1].cut_after = std::nullopt; }
  // Detaches the wire from a network that is being destroyed.
  void orphan();
  // Retries delivery from `side`, whose link may have been unblocked.
  void kick(std::size_t side);

  // Returns true if both processes consider the connection open.
  [[nodiscard]] bool open() const { return sides_[0].open && sides_[1].open; }
  // Returns true if no further event can occur on the wire.
  [[nodiscard]] bool finished() const;

 private:
  enum class Kind : std::uint8_t { kData, kFin, kReset };
  struct Segment {
    Kind kind;
    SimTime arrives_at;
    SimTime sent_at;
    std::string bytes;
    bool has_reserved_link = false;
  };
  struct Side {  // the sending direction and the process of one side
    std::string host;
    std::weak_ptr<WireEnd> end;
    bool open = true;   // The process has neither closed the wire nor seen it end.
    bool gone = false;  // This side vanished without notice.
    std::deque<Segment> queue;
    bool pump_scheduled = false;
    SimTime last_arrival{0};
    std::size_t outstanding = 0;
    std::optional<std::size_t> cut_after;
  };

  void enqueue(std::size_t side, Kind kind, std::string bytes);
  void schedule_pump(std::size_t side);
  void pump(std::size_t side);
  void arrive(std::size_t from, Segment segment);
  void end_side(std::size_t side, const Status& why);
  void give_up_when_stuck(std::size_t side);

  SimNetwork& network_;
  const std::uint64_t id_;
  Side sides_[2];
};

}  // namespace baton::sim
