import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { links } from "../../lib/address";
import { bytes, hostAndPort, integer, UNKNOWN } from "../../lib/format";
import { Name, PageHeader } from "../../parts/layout";
import { Badge, Loaded } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";

type Broker = Api["Cluster"]["brokers"][number];

export function BrokerState({ broker }: { broker: Api["Broker"] }): VNode {
  return broker.fenced ? <Badge tone="bad">Fenced</Badge> : <Badge tone="good">Active</Badge>;
}

function leastFreeBytes({ log_dirs: dirs }: Broker): number | null {
  return dirs.length ? Math.min(...dirs.map((dir) => dir.free_bytes)) : null;
}

const COLUMNS: Column<Broker>[] = [
  { title: "Broker", cell: ({ id }) => <a href={links.broker(id)}>Broker {id}</a> },
  { title: "State", cell: (broker) => <BrokerState broker={broker} /> },
  { title: "Address", cell: (broker) => <Name text={hostAndPort(broker)} /> },
  { title: "Rack", cell: ({ rack }) => (rack === null ? UNKNOWN : <Name text={rack} />) },
  { title: "Least free disk space", class: "number", cell: (broker) => bytes(leastFreeBytes(broker)) },
];
/** They would be too low for a user who sees only some topics. */
const COUNTS: Column<Broker>[] = [
  { title: "Replicas", class: "number", cell: ({ replicas }) => integer(replicas) },
  { title: "Leaders", class: "number", cell: ({ leaders }) => integer(leaders) },
];

export function BrokersPage(): VNode {
  const cluster = usePoll<Api["Cluster"]>("/cluster");
  return (
    <>
      <PageHeader title="Brokers" />
      <section class="card">
        <Loaded from={cluster}>
          {(data) => (
            <PagedTable
              columns={data.hides_topics ? COLUMNS : [...COLUMNS, ...COUNTS]}
              rows={data.brokers}
              rowKey={({ id }) => id}
            />
          )}
        </Loaded>
      </section>
    </>
  );
}
