import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { capitalized, counted, duration, integer, UNKNOWN, visible } from "../../lib/format";
import { Name, PartitionLink, Progress } from "../../parts/layout";
import { Empty } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";
import { fold, type Folded } from "./fold";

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

function Subject({ operation: { topic, partition, partitions, broker } }: { operation: Folded }): VNode | null {
  if (topic === undefined) return broker === undefined ? null : <>Broker {broker}</>;
  if (partitions.length > 1)
    return (
      <details>
        <summary>
          <Name text={`${topic}, ${counted(partitions.length, "partition")}`} />
        </summary>
        <ul class="folded">
          {[...partitions]
            .sort((a, b) => a - b)
            .map((index) => (
              <li key={index}>
                <PartitionLink topic={topic} partition={index} />
              </li>
            ))}
        </ul>
      </details>
    );
  return partition === undefined ? <Name text={topic} /> : <PartitionLink topic={topic} partition={partition} />;
}

function progressOf({ progress }: Operation): VNode | string {
  if (!progress) return UNKNOWN;
  const { done, of, unit } = progress;
  if (of === null) return `${integer(done)} ${unit}`;
  return <Progress done={done} of={of} label={`${integer(done)} of ${integer(of)} ${unit}`} />;
}

const MAX_LINES = 5;

function Lines({ texts }: { texts: string[] }): VNode {
  const lines = texts.map((text) => <div key={text}>{capitalized(visible(text))}</div>);
  return (
    <>
      {lines.slice(0, MAX_LINES)}
      {lines.length > MAX_LINES && (
        <details>
          <summary>{integer(lines.length - MAX_LINES)} more</summary>
          {lines.slice(MAX_LINES)}
        </details>
      )}
    </>
  );
}

const COLUMNS: Column<Folded>[] = [
  {
    title: "Operation",
    cell: (operation) => (
      <>
        <div>{operationLabel(operation.operation)}</div>
        <Subject operation={operation} />
      </>
    ),
  },
  { title: "Step", cell: ({ steps }) => <Lines texts={steps} /> },
  { title: "Progress", cell: progressOf },
  {
    title: "Waits for",
    cell: ({ waits_for }) => <Lines texts={waits_for} />,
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
  return <PagedTable columns={COLUMNS} rows={fold(operations)} rowKey={({ key }) => key} />;
}
