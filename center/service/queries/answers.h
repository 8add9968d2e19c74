// Encodes views of the ledger as the messages that clients and managers receive.
#pragma once

#include "proto/broker.pb.h"
#include "proto/center.pb.h"

#include "center/core/views.h"
#include "center/service/time/manager_liveness.h"
#include "center/storage/archive/task_history.h"

namespace baton::center {

class Ledger;

// Returns the name of the owner of the task's shard, or an empty string if the shard is gone.
std::string manager_of(TaskId task, const std::vector<ManagerView>& managers);

// `manager` names the manager that stores the payload, or is empty if the shard was removed.
void encode_view(TaskView view, const std::string& manager, v1::TaskInfo* wire);
// `later` is the time since the last entry.
void encode_view(QueueView view, Millis later, v1::QueueInfo* wire);
void encode_view(const QueueDetailView& view, Millis later, v1::QueueDetail* wire);
// `beat` is null if the manager has not been heard from yet.
void encode_view(const ManagerView& view, const ManagerLiveness::Beat* beat, v1::ManagerInfo* wire);
void encode_view(const SessionView& view, SessionId session, v1::ResyncState* wire);
void encode_view(const HistoryPage& page, v1::HistoryPage* wire);
void encode_view(const LiveOffsets& view, v1::LiveAnswer* wire);
// Tells where the task's result or checkpoint is stored.
void encode_place(const TaskView& task, v1::RecordKind kind, v1::ResultPlace* wire);
void encode_members(const Ledger& ledger, v1::MembersAnswer* wire);

}  // namespace baton::center
