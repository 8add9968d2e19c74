// What programs that use the client library write into the history of their run.
//
// `process` names a producer or a session: each life of a program has another one.
#pragma once

#include <cstdint>
#include <string_view>

#include "client/consumer.h"
#include "client/producer.h"
#include "tests/sim/cluster/sim_world.h"

namespace baton::sim {

// All return the operation's number in the history.
std::uint64_t note_produce(SimWorld& world, std::uint64_t process, std::string_view payload);
std::uint64_t note_operation(SimWorld& world, std::uint64_t process, check::Action action,
                             const client::Claim& claim, Millis lease = Millis(0));
// Also records the task's options.
std::uint64_t note_wish(SimWorld& world, std::uint64_t process, const Wished& wished);
// Records a copy, which has its own number and the original's content.
std::uint64_t note_copy(SimWorld& world, std::uint64_t process, std::uint64_t number,
                        const Wished& wished, std::uint64_t content);
// Identifies a delivered copy by its type, since its payload is the original's.
void name_copy(check::Event& delivery, TaskId retry_of, std::string_view type);

void note_produced(SimWorld& world, std::uint64_t operation, const client::ProduceOutcome& outcome);
void note_delivery(SimWorld& world, std::uint64_t process, const client::Delivery& delivery);
// Returns a callback that records the answer to an operation that starts now.
client::OperationCallback answer_noter(SimWorld& world, std::uint64_t process,
                                       std::uint64_t operation, const client::Claim& claim);

check::Outcome outcome_of(const client::OperationResult& result);

}  // namespace baton::sim
