import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { useConfirmed } from "../../api/use_health";
import { usePoll } from "../../api/use_poll";
import { links } from "../../lib/address";
import { bytes, hostAndPort, integer, UNKNOWN } from "../../lib/format";
import { Name, PageHeader } from "../../parts/layout";
import { ReassignButton } from "../../parts/reassign";
import { Badge, Loaded } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";

type Broker = Api["Cluster"]["brokers"][number];

export function BrokerState({
  broker,
  confirmed,
}: {
  broker: Pick<Broker, "fenced" | "cordoned">;
  confirmed: boolean;
}): VNode {
  if (broker.fenced) return <Badge tone="bad">Fenced</Badge>;
  if (broker.cordoned) return <Badge tone="info">Cordoned</Badge>;
  return confirmed ? <Badge tone="good">Active</Badge> : <Badge>Unknown</Badge>;
}

function leastFreeBytes({ log_dirs: dirs }: Broker): number | null {
  return dirs.length ? Math.min(...dirs.map((dir) => dir.free_bytes)) : null;
}

const columns = (confirmed: boolean): Column<Broker>[] => [
  { title: "Broker", class: "unbroken", cell: ({ id }) => <a href={links.broker(id)}>Broker {id}</a> },
  { title: "State", cell: (broker) => <BrokerState broker={broker} confirmed={confirmed} /> },
  { title: "Address", class: "minor", cell: (broker) => <Name text={hostAndPort(broker)} /> },
  { title: "Rack", class: "minor", cell: ({ rack }) => (rack === null ? UNKNOWN : <Name text={rack} />) },
  { title: "Least free disk space", class: "number", cell: (broker) => bytes(leastFreeBytes(broker)) },
];
/** They would be too low for a user who sees only some topics. */
const COUNTS: Column<Broker>[] = [
  { title: "Replicas", class: "number", cell: ({ replicas }) => integer(replicas) },
  { title: "Leaders", class: "number", cell: ({ leaders }) => integer(leaders) },
];

export function BrokersPage(): VNode {
  const cluster = usePoll<Api["Cluster"]>("/cluster");
  const confirmed = useConfirmed();
  return (
    <>
      <PageHeader title="Brokers">
        <ReassignButton />
      </PageHeader>
      <section class="card">
        <Loaded from={cluster}>
          {(data) => (
            <PagedTable
              columns={[...columns(confirmed), ...(data.hides_topics ? [] : COUNTS)]}
              rows={data.brokers}
              rowKey={({ id }) => id}
            />
          )}
        </Loaded>
      </section>
    </>
  );
}
