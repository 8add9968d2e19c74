// The cluster: its managers, shards and centers, and what the audit says.
import { api } from "../api/rest";
import type { Audit, Center, CenterMember, Manager, Shard } from "../api/types";
import { secondsSince } from "../live/clock";
import { center, centers, hasElections, useManagers, useSurvey } from "../live/cluster";
import { usePoll } from "../live/poll";
import { managerState, NodeLabel, Problems, Progress } from "../parts/state";
import { type Column, Placeholder, Table } from "../parts/table";
import { Age, Facts, Foreign, Section, TopicLink, Trouble } from "../parts/text";
import { words } from "../words";
import { duration, exactDuration, moment, number, size } from "../words/format";

const nameAndProblems = ({ name, problems }: Manager | CenterMember) => (
  <>
    <Foreign text={name} />
    <Problems problems={problems} />
  </>
);

function managerColumns(managers: Manager[] = []): Column<Manager>[] {
  const { cluster, labels } = words();
  const zones: Column<Manager> = { head: cluster.zone, look: "w-s wide", cell: ({ zone }) => <Foreign text={zone} /> };
  return [
    { head: labels.manager, cell: nameAndProblems },
    { head: labels.state, look: "w-m", cell: (manager) => <NodeLabel state={managerState(manager)} /> },
    { head: cluster.since, look: "w-m", cell: ({ since }) => <Age since={since} /> },
    { head: labels.address, look: "wide", cell: ({ address }) => <code>{address}</code> },
    ...(managers.some(({ zone }) => zone) ? [zones] : []),
    { head: cluster.shards, look: "w-s wide", cell: ({ shards }) => shards.join(", ") },
    { head: cluster.size, look: "w-s right wide", cell: ({ up, bytes = 0 }) => up && size(bytes) },
    { head: cluster.room, look: "w-s right widest", cell: ({ up, roomBytes = 0 }) => up && size(roomBytes) },
    { head: labels.waiting, look: "w-s right", cell: ({ waiting }) => number(waiting) },
    { head: cluster.lag, look: "w-s right widest", cell: ({ lag }) => number(lag) },
    { head: cluster.sessions, look: "w-s right widest", cell: ({ sessions }) => number(sessions) },
  ];
}

function Copies({ copies }: Pick<Shard, "copies">) {
  const { cluster } = words();
  return (
    <ul>
      {copies.map(({ manager, zone, role, state, lag }) => (
        <li key={manager}>
          <Foreign text={manager} />{" "}
          {zone && (
            <small>
              (<Foreign text={zone} />)
            </small>
          )}{" "}
          <NodeLabel state={state} /> {role !== "voter" && <small>{cluster.roles[role]}</small>}{" "}
          {state !== "up" && lag > 0 && <small>{`${cluster.lag} ${number(lag)}`}</small>}
        </li>
      ))}
    </ul>
  );
}

function Move({ shard: { movingFrom, movingTo, bytes, copies } }: { shard: Shard }) {
  const { cluster } = words();
  if (!movingTo) return movingFrom ? <p>{cluster.leaving(movingFrom)}</p> : null;
  const copied = copies.find(({ manager }) => manager === movingTo)?.bytes ?? 0;
  // Sizes are estimates, and the copy is not complete before it votes.
  const percent = bytes ? Math.min(99, Math.floor((100 * copied) / bytes)) : 0;
  return (
    <p>
      {movingFrom ? cluster.moving(movingFrom, movingTo) : cluster.copying(movingTo)} <Progress percent={percent} />
    </p>
  );
}

function shardColumns(): Column<Shard>[] {
  const { cluster, labels } = words();
  return [
    {
      head: cluster.shard,
      look: "w-m",
      cell: ({ shard, sealed, topic }) => (
        <>
          <p>{shard + (sealed ? ` (${cluster.isSealed})` : "")}</p>
          {topic && <TopicLink name={topic} />}
        </>
      ),
    },
    { head: labels.state, look: "w-m", cell: ({ state }) => <NodeLabel state={state} /> },
    { head: cluster.owner, look: "w-m wide", cell: ({ owner }) => <Foreign text={owner} /> },
    {
      head: cluster.copies,
      cell: (shard) => (
        <>
          <Copies copies={shard.copies} />
          <Move shard={shard} />
          {shard.sharesZone && <p data-state="held">{cluster.sharesZone}</p>}
          <Problems problems={shard.problems} />
        </>
      ),
    },
    { head: cluster.size, look: "w-s right wide", cell: ({ bytes = 0 }) => size(bytes) },
    { head: cluster.term, look: "w-s right wide", cell: ({ term }) => number(term) },
    { head: labels.waiting, look: "w-s right wide", cell: ({ tasks }) => number(tasks) },
  ];
}

function Shards() {
  const { data, error } = usePoll(api.shards, { every: 2 });
  return (
    <>
      <Trouble error={error} />
      <Table
        label={words().cluster.shards}
        columns={shardColumns()}
        rows={data}
        rowKey={({ shard }) => String(shard)}
      />
    </>
  );
}

function centerColumns(): Column<CenterMember>[] {
  const { cluster, labels } = words();
  return [
    { head: labels.center, cell: nameAndProblems },
    { head: labels.state, look: "w-m", cell: ({ state }) => <NodeLabel state={state} /> },
    { head: cluster.role, look: "w-s", cell: ({ role }) => cluster.roles[role] },
    { head: labels.address, look: "w-id wide", cell: ({ address }) => <code>{address}</code> },
    { head: cluster.id, look: "w-xs widest", cell: ({ id }) => <code>{id}</code> },
    { head: cluster.version, look: "w-s wide", cell: ({ version }) => <Foreign text={version} /> },
    { head: cluster.levelMax, look: "w-m right widest", cell: ({ featureLevelMax }) => number(featureLevelMax) },
    { head: cluster.index, look: "w-age right wide", cell: ({ index }) => <code>{index}</code> },
    { head: cluster.verified, look: "w-age right widest", cell: ({ verifiedIndex }) => <code>{verifiedIndex}</code> },
    { head: cluster.lag, look: "w-s right", cell: ({ lag }) => number(lag) },
  ];
}

function LastBackup({ data: { lastBackup, lastBackupBytes = 0, backupRunning } }: { data: Center }) {
  const { cluster } = words();
  return (
    <>
      {lastBackup ? (
        <time dateTime={lastBackup} title={moment(lastBackup)}>
          {cluster.backedUp(duration(secondsSince(lastBackup)), size(lastBackupBytes))}
        </time>
      ) : (
        <a href="docs/guides/backups.html" target="_blank" rel="noopener">
          {cluster.noBackup}
        </a>
      )}
      {backupRunning && ` (${cluster.backupRunning})`}
    </>
  );
}

function CenterFacts({ data }: { data?: Center }) {
  const { cluster, labels, views } = words();
  if (!data) return <Placeholder />;
  const elected = hasElections() && !center.value.error;
  return (
    <Facts
      facts={[
        [cluster.roles.leader, elected && data.name],
        [cluster.term, elected && number(data.term)],
        [cluster.tolerates, elected && number(data.tolerates)],
        [cluster.replicas, data.replicas],
        [
          cluster.repairAfter,
          (data.replicas ?? 1) > 1 && (data.repairAfter ? exactDuration(data.repairAfter) : cluster.repairOff),
        ],
        [cluster.finishedKept, data.finishedMax && `${number(data.finishedKept)} / ${number(data.finishedMax)}`],
        [cluster.lastBackup, <LastBackup data={data} />],
        [labels.address, <code>{data.address}</code>],
        [views.cluster, <code>{data.cluster}</code>],
        [cluster.version, data.version],
        [cluster.level, data.featureLevel && `${data.featureLevel}${data.final ? "" : ` (${cluster.notFinal})`}`],
        [cluster.upFor, <Age since={data.upSince} />],
        [cluster.generation, (data.generation ?? 1) > 1 && data.generation],
        [cluster.index, <code>{data.index}</code>],
        [cluster.grants, number(data.grants)],
        [cluster.completions, number(data.completions)],
        [cluster.superseded, number(data.superseded)],
        [cluster.memory, size(data.memoryBytes)],
      ]}
    />
  );
}

function AuditFacts({ data }: { data?: Audit }) {
  const { cluster, frame } = words();
  if (!data) return <Placeholder />;
  return (
    <Facts
      facts={[
        [cluster.violations, <strong data-state={data.violations ? "dead" : "done"}>{number(data.violations)}</strong>],
        [cluster.firstViolation, data.firstViolation],
        [cluster.checked, number(data.checkedEntries)],
        [cluster.archived, <code>{`${data.archiveFirst} – ${data.archiveLast}`}</code>],
        [cluster.archiveSize, size(data.archiveBytes)],
        [cluster.replayable, data.replayable ? frame.yes : frame.no],
      ]}
    />
  );
}

export function ClusterView() {
  const { cluster, labels, views } = words();
  const managers = useManagers();
  const audit = usePoll(api.audit, { every: 10 });
  const survey = useSurvey();
  const members = survey.length > 0 ? survey : centers.value;
  return (
    <>
      <div class="title">
        <h1>{views.cluster}</h1>
      </div>
      <Trouble error={managers.error ?? audit.error} />
      <Table
        label={cluster.managers}
        columns={managerColumns(managers.data)}
        rows={managers.data}
        rowKey={({ name }) => name}
      />
      {center.value.data?.replicas !== undefined && <Shards />}
      {members.length > 0 && (
        <Table label={cluster.centers} columns={centerColumns()} rows={members} rowKey={({ id }) => id} />
      )}
      <div class="columns">
        <Section title={labels.center}>
          <CenterFacts data={center.value.data} />
        </Section>
        <Section title={cluster.audit}>
          <AuditFacts data={audit.data} />
        </Section>
      </div>
    </>
  );
}
