// The frame type of each message that a service sends.
#pragma once

#include "proto/broker.pb.h"

namespace baton {

namespace v1 {
class BackupAnswer;
class CatchUpPart;
class CopyPart;
class CenterReport;
class ChannelAnswer;
class ChannelGrants;
class ChannelOutcomes;
class Events;
class PeerFetched;
class PeerSearched;
class RaftFrame;
class TopicAnswer;
}  // namespace v1

constexpr v1::FrameType frame_type_of(const v1::Error&) { return v1::ERROR; }
constexpr v1::FrameType frame_type_of(const v1::Produced&) { return v1::PRODUCED; }
constexpr v1::FrameType frame_type_of(const v1::Attached&) { return v1::ATTACHED; }
constexpr v1::FrameType frame_type_of(const v1::WaitEnded&) { return v1::WAIT_ENDED; }
constexpr v1::FrameType frame_type_of(const v1::Tasks&) { return v1::TASKS; }
constexpr v1::FrameType frame_type_of(const v1::ClaimsLost&) { return v1::CLAIMS_LOST; }
constexpr v1::FrameType frame_type_of(const v1::Wake&) { return v1::WAKE; }
constexpr v1::FrameType frame_type_of(const v1::OperationsDone&) { return v1::OPERATIONS_DONE; }
constexpr v1::FrameType frame_type_of(const v1::HeartbeatDone&) { return v1::HEARTBEAT_DONE; }
constexpr v1::FrameType frame_type_of(const v1::Acted&) { return v1::ACTED; }
constexpr v1::FrameType frame_type_of(const v1::Answer&) { return v1::ANSWER; }
constexpr v1::FrameType frame_type_of(const v1::Events&) { return v1::EVENTS; }
constexpr v1::FrameType frame_type_of(const v1::TopicAnswer&) { return v1::TOPIC_ANSWER; }
constexpr v1::FrameType frame_type_of(const v1::BackupAnswer&) { return v1::BACKUP_ANSWER; }
constexpr v1::FrameType frame_type_of(const v1::ChannelOutcomes&) { return v1::CHANNEL_OUTCOMES; }
constexpr v1::FrameType frame_type_of(const v1::ChannelGrants&) { return v1::CHANNEL_GRANTS; }
constexpr v1::FrameType frame_type_of(const v1::ChannelAnswer&) { return v1::CHANNEL_ANSWER; }
constexpr v1::FrameType frame_type_of(const v1::PeerFetched&) { return v1::PEER_FETCHED; }
constexpr v1::FrameType frame_type_of(const v1::PeerSearched&) { return v1::PEER_SEARCHED; }
constexpr v1::FrameType frame_type_of(const v1::RaftFrame&) { return v1::RAFT; }
constexpr v1::FrameType frame_type_of(const v1::CenterReport&) { return v1::CENTER_REPORT; }
constexpr v1::FrameType frame_type_of(const v1::CatchUpPart&) { return v1::CATCH_UP_PART; }
constexpr v1::FrameType frame_type_of(const v1::CopyPart&) { return v1::COPY_PART; }

}  // namespace baton
