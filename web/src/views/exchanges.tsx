// AMQP's exchanges: what is bound to what, and how many messages took each way.
import { api, isRefusal } from "../api/rest";
import type { Binding, Exchange } from "../api/types";
import { rateText, useGrowth } from "../live/growth";
import { usePoll } from "../live/poll";
import { type Column, Placeholder, Table } from "../parts/table";
import { Facts, Foreign, QueueLink, Section, Trouble } from "../parts/text";
import { toExchange, toQueue } from "../route";
import { words } from "../words";
import { compact } from "../words/format";

/** Undoes the +XX of Baton's form of an AMQP name, except in a final hash and where the result could not be read. */
function asWritten(name: string): string {
  return name.replace(/\+\+[0-9a-f]{16,}$|(\+[0-9A-F]{2})+/g, (escaped) => {
    try {
      const text = decodeURIComponent(escaped.replaceAll("+", "%"));
      return /\p{C}/u.test(text) ? escaped : text;
    } catch {
      return escaped;
    }
  });
}

/** The title is the name that commands and rights know. */
const AmqpLink = ({ name, to }: { name: string; to: (name: string) => string }) => (
  <a class="foreign" href={to(name)} title={name}>
    <bdi>{asWritten(name)}</bdi>
  </a>
);

const messagesOf = ({ bindings }: Exchange) => bindings.reduce((sum, { messages }) => sum + messages, 0);

export function ExchangesView() {
  const { exchanges, labels, views } = words();
  const { data, time, error } = usePoll(api.exchanges, { every: 5 });
  const rateOf = useGrowth(
    time,
    data?.map((exchange) => [exchange.name, messagesOf(exchange)]),
  );
  const columns: Column<Exchange>[] = [
    { head: exchanges.exchange, cell: ({ name }) => <AmqpLink to={toExchange} name={name} /> },
    { head: labels.type, look: "w-s wide", cell: ({ type }) => type },
    { head: exchanges.bindings, look: "w-age right", cell: ({ bindings }) => compact(bindings.length) },
    { head: exchanges.messages, look: "w-age right", cell: (exchange) => compact(messagesOf(exchange)) },
    { head: labels.rate, look: "w-age right", cell: ({ name }) => rateText(rateOf(name)) },
  ];
  return (
    <>
      <h1>{views.exchanges}</h1>
      <Trouble error={error} />
      {(data || !error) && (
        <Table
          label={views.exchanges}
          columns={columns}
          rows={data}
          rowKey={({ name }) => name}
          empty={<p>{exchanges.none}</p>}
        />
      )}
    </>
  );
}

function Destination({ binding: { destination, kind, poolQueue } }: { binding: Binding }) {
  if (kind === "exchange") return <AmqpLink to={toExchange} name={destination} />;
  if (!poolQueue) return <AmqpLink to={toQueue} name={destination} />;
  return (
    <>
      <Foreign text={asWritten(destination)} /> <QueueLink name={poolQueue} />
    </>
  );
}

const keyText = ({ key, keyBase64 }: Binding) => key ?? `base64:${keyBase64}`;
const argumentsText = (binding: Binding) => JSON.stringify(binding.arguments).replace(/^\{\}$/, "");
const identity = (binding: Binding) =>
  [binding.kind, binding.destination, keyText(binding), argumentsText(binding)].join(" ");

function Bindings({ bindings, time }: { bindings: Binding[]; time?: number }) {
  const { exchanges, labels } = words();
  const rateOf = useGrowth(
    time,
    bindings.map((binding) => [identity(binding), binding.messages]),
  );
  const kinds = { queue: labels.queue, exchange: exchanges.exchange };
  const columns: Column<Binding>[] = [
    { head: exchanges.destination, cell: (binding) => <Destination binding={binding} /> },
    { head: exchanges.kind, look: "w-s wide", cell: ({ kind }) => kinds[kind] },
    { head: exchanges.key, cell: (binding) => <Foreign text={keyText(binding)} /> },
    { head: exchanges.arguments, look: "wide", cell: (binding) => <Foreign text={argumentsText(binding)} /> },
    { head: exchanges.messages, look: "w-age right", cell: ({ messages }) => compact(messages) },
    { head: labels.rate, look: "w-age right", cell: (binding) => rateText(rateOf(identity(binding))) },
  ];
  return (
    <Section title={exchanges.bindings}>
      <Table
        label={exchanges.bindings}
        columns={columns}
        rows={bindings}
        rowKey={identity}
        empty={<p>{exchanges.unbound}</p>}
      />
    </Section>
  );
}

export function ExchangeView({ name }: { name: string }) {
  const { exchanges, labels } = words();
  const { data, time, error } = usePoll(() => api.exchange(name), { every: 2 });
  const exchange = isRefusal(error, "not_found") ? undefined : data;
  // These are AMQP's own words.
  const flags = [data?.durable && "durable", data?.autoDelete && "auto-delete", data?.internal && "internal"];
  return (
    <>
      <h1>
        {exchanges.exchange} <Foreign text={asWritten(name)} />
      </h1>
      <Trouble error={error} />
      {!exchange && !error && <Placeholder />}
      {exchange && (
        <>
          <Facts
            facts={[
              [labels.type, [exchange.type, ...flags].filter(Boolean).join(", ")],
              [exchanges.alternate, exchange.alternate],
            ]}
          />
          <Bindings bindings={exchange.bindings} time={time} />
        </>
      )}
    </>
  );
}
