// Generates what agents do, and what operators do with them.
#include "tests/model/ledger/generator.h"

namespace baton::center::model {

// The first four sessions are agents, and two of them compete for a name.
void Generator::add_agent(AttachSession& c) {
  if ((c.session.lo > 4) != chance(2)) return;
  c.bearer = chance(1);
  c.consumer = "a" + std::to_string(c.session.lo % 3);
  c.agent = {chance(2) ? 0 : static_cast<std::uint32_t>(2 + random_.below(12)), {"", "t0", "T1"}};
  if (chance(50)) c.agent->types.emplace_back("t2");
  if (chance(60)) c.agent->labels.emplace_back("Zone=EU");
  if (chance(60)) c.agent->labels.emplace_back("gpu");
  c.agent_leaves = chance(5);
}

Command Generator::agent_command(const std::string& manager) {
  const std::string name = "a" + std::to_string(random_.below(3));
  if (chance(8))
    return SetAgent{name, chance(60)
                              ? AgentAction::kRecover
                              : any<AgentAction>({AgentAction::kDrain, AgentAction::kOverload})};
  if (const TaskId task = any_claimed(false); task && chance(45)) return migration_step(task, name);
  if (!oracle_.agents.contains(name)) return attach();
  const SessionId id = oracle_.agents.at(name);
  const OracleSession& session = oracle_.sessions.at(id);
  // Tasks migrate only if several agents have credit to spare on one queue.
  if (session.manager == manager && (session.credit == session.grants || chance(20)))
    return SessionDemand{id,        session.conn_epoch,  LineId(3), "q1",
                         Millis(0), session.grants + 20, {}};
  const auto number = [this](std::uint64_t end) { return static_cast<std::uint32_t>(roll(end)); };
  SessionHeartbeat c{
      id, {}, AgentLoad{number(101), number(101), number(4), number(4), chance(25), chance(5)}};
  for (const TaskId task : oracle_.claims_of(id)) c.tokens.push_back(oracle_.tasks.at(task).token);
  return c;
}

// Saves a checkpoint of the claimed task, asks for its migration, or hands it over.
Command Generator::migration_step(TaskId id, const std::string& agent) {
  const OracleTask& task = oracle_.tasks.at(id);
  if (chance(35)) {
    const TaskAction action = chance(70) ? TaskAction::kMigrate : TaskAction::kMigrateNow;
    return ActOn{action,
                 {chance(95) ? id : any_task()},
                 "",
                 chance(40) ? agent : "",
                 any<Token>({Token(), task.token, task.token, grant_of(task.session).token})};
  }
  Operation op{.seq = OpSeq(++seqs_[task.session]),
               .kind = OperationKind::kHandOver,
               .task = id,
               .token = task.token,
               .wants_next = chance(50)};
  if (chance(task.target.empty() ? 75 : 20)) {
    op.kind = OperationKind::kSave;
    op.checkpoint = true;
    op.result = {id.shard(), Lsn(1 + random_.below(100)), 10};
  }
  return SessionOperations{task.session, OpSeq(), {op}};
}

}  // namespace baton::center::model
