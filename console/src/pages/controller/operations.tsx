import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { capitalized, duration, integer, UNKNOWN, visible } from "../../lib/format";
import { Name, PartitionLink, Progress } from "../../parts/layout";
import { Empty } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";

type Operation = Api["Operation"];

/** The controller names some operations after the functions of Kafka's. */
const NAMES: Record<string, string> = {
  onControllerFailover: "Controller failover",
  onNewTopicCreation: "Topic creation",
  onNewPartitionCreation: "Partition creation",
  onPartitionReassignment: "Reassignment",
  onBrokerStartup: "Broker startup",
  onBrokerFailure: "Broker failure",
};

export function operationLabel(name: string): string {
  return NAMES[name] ?? capitalized(name);
}

function Subject({ operation: { topic, partition, broker } }: { operation: Operation }): VNode | null {
  if (topic === undefined) return broker === undefined ? null : <>Broker {broker}</>;
  return partition === undefined ? <Name text={topic} /> : <PartitionLink topic={topic} partition={partition} />;
}

function progressOf({ progress }: Operation): VNode | string {
  if (!progress) return UNKNOWN;
  const { done, of, unit } = progress;
  if (of === null) return `${integer(done)} ${unit}`;
  return <Progress done={done} of={of} label={`${integer(done)} of ${integer(of)} ${unit}`} />;
}

const COLUMNS: Column<Operation>[] = [
  {
    title: "Operation",
    cell: (operation) => (
      <>
        <div>{operationLabel(operation.operation)}</div>
        <Subject operation={operation} />
      </>
    ),
  },
  { title: "Step", cell: ({ step, reason }) => capitalized(reason ?? step) },
  { title: "Progress", cell: progressOf },
  {
    title: "Waits for",
    cell: ({ waits_for }) => waits_for.map((what) => <div key={what}>{capitalized(visible(what))}</div>),
  },
  {
    title: "Running for",
    class: "number",
    cell: ({ running_ms, eta_ms }) => (
      <>
        {duration(running_ms)}
        {eta_ms !== null && <div class="muted">about {duration(eta_ms)} left</div>}
      </>
    ),
  },
];

export function Operations({ operations }: { operations: Operation[] }): VNode {
  if (!operations.length)
    return (
      <Empty title="Nothing is running">
        Elections, reassignments, deletions, shutdowns and placeholders appear here.
      </Empty>
    );
  const rows = operations.map((operation, index) => ({ ...operation, index }));
  return <PagedTable<(typeof rows)[number]> columns={COLUMNS} rows={rows} rowKey={({ index }) => index} />;
}
