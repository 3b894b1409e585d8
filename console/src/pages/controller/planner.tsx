import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { useAction } from "../../api/use_action";
import { usePoll } from "../../api/use_poll";
import { parseInteger } from "../../lib/address";
import { brokerList, counted } from "../../lib/format";
import { Dialog, DialogButton } from "../../parts/dialog";
import { Checkbox, submitted, TextField } from "../../parts/fields";
import { Card, Name } from "../../parts/layout";
import { Empty, ErrorNotice, Loaded, Warnings } from "../../parts/states";
import { type Column, PagedTable, partitionKey } from "../../parts/table";

export type Move = Api["Plan"]["moves"][number];

type OnStarted = (moves: Move[], warnings: string[]) => void;

interface Planned {
  request: object;
  plan: Api["Plan"];
}

const BROKERS_INTERVAL_MS = 10_000;

function copiesOf({ current, replicas }: Move): number[] {
  return replicas.filter((id) => !current.includes(id));
}

const COLUMNS: Column<Move>[] = [
  { title: "Partition", cell: (move) => <Name text={partitionKey(move)} /> },
  { title: "Replicas now", cell: ({ current }) => brokerList(current) },
  { title: "Target", cell: ({ replicas }) => <strong>{brokerList(replicas)}</strong> },
  { title: "Copied to", cell: (move) => brokerList(copiesOf(move)) },
];

function requestPlan(request: object): Promise<Api["Plan"]> {
  return call("POST", "/reassignments/plan", request);
}

function Start({
  planned,
  onStarted,
  onClose,
}: {
  planned: Planned;
  onStarted: OnStarted;
  onClose: () => void;
}): VNode {
  const { moves } = planned.plan;
  const [throttle, setThrottle] = useState("");
  const start = async (): Promise<void> => {
    if (JSON.stringify((await requestPlan(planned.request)).moves) !== JSON.stringify(moves))
      throw new Error("The cluster has changed since this plan was made. Close this and plan again.");
    const kibibytes = parseInteger(throttle);
    const { warnings } = await call<Api["Done"]>("POST", "/reassignments", {
      moves: moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas })),
      throttle: kibibytes === undefined ? undefined : kibibytes * 1024,
    });
    onStarted(moves, warnings);
  };
  const copies = moves.reduce((sum, move) => sum + copiesOf(move).length, 0);
  const shrunk = [
    ...new Set(moves.filter((move) => move.replicas.length < move.current.length).map(({ topic }) => topic)),
  ];
  const confirm = shrunk.length > 1 ? "fewer replicas" : shrunk[0];
  return (
    <Dialog title="Start the reassignment" verb="Start" confirm={confirm} submit={start} onClose={onClose}>
      <p>
        This changes {counted(moves.length, "partition")} and copies {counted(copies, "replica")}.
        {confirm !== undefined && " Some partitions will have fewer replicas than now."}
      </p>
      <TextField
        label="Throttle in KiB/s"
        kind="integer"
        placeholder="None"
        hint="For each broker and direction. It ends with the moves."
        value={throttle}
        onChange={setThrottle}
      />
    </Dialog>
  );
}

function PlanView({ planned, onStarted }: { planned: Planned; onStarted: OnStarted }): VNode {
  const { plan } = planned;
  if (!plan.moves.length) return <Empty title="Nothing has to move" />;
  return (
    <>
      <PagedTable columns={COLUMNS} rows={plan.moves} rowKey={partitionKey} />
      <div class="pager">
        <span class="muted">{counted(plan.moves.length, "partition")} to change</span>
        <DialogButton needs="ALTER" label="Start reassignment" class="primary">
          {(close) => <Start planned={planned} onStarted={onStarted} onClose={close} />}
        </DialogButton>
      </div>
    </>
  );
}

export function Planner({ topics, onStarted }: { topics: string; onStarted: OnStarted }): VNode {
  const cluster = usePoll<Api["Cluster"]>("/cluster", BROKERS_INTERVAL_MS);
  const [form, setForm] = useState({ topics, factor: "", balance: true, unused: new Set<number>() });
  // A plan belongs to the form that it was made from.
  const [last, setLast] = useState<Planned & { form: typeof form }>();
  const planned = last?.form === form ? last : undefined;
  const action = useAction();

  const toggleBroker = (id: number): void => {
    const unused = new Set(form.unused);
    if (!unused.delete(id)) unused.add(id);
    setForm({ ...form, unused });
  };
  const makePlan = async (active: number[], cordoned: number[]): Promise<void> => {
    setLast(undefined);
    const brokers = active.filter((id) => !form.unused.has(id));
    if (!brokers.length) throw new Error("Choose at least one broker.");
    const names = form.topics.split(/[\s,]+/).filter(Boolean);
    const request = {
      topics: names.length ? names : undefined,
      brokers: [...brokers, ...cordoned], // these keep their replicas, and the node gives them no more
      replication_factor: parseInteger(form.factor),
      balance: form.balance,
    };
    setLast({ form, request, plan: await requestPlan(request) });
  };
  const started: OnStarted = (moves, warnings) => {
    setLast(undefined);
    onStarted(moves, warnings);
  };
  return (
    <Card title="Plan a reassignment">
      <Loaded from={cluster}>
        {({ brokers }) => {
          const active = brokers.filter((broker) => !broker.fenced && !broker.cordoned).map(({ id }) => id);
          const cordoned = brokers.filter((broker) => broker.cordoned).map(({ id }) => id);
          const fenced = brokers.filter((broker) => broker.fenced).map(({ id }) => id);
          return (
            <form class="planner" onSubmit={submitted(() => action.run(() => makePlan(active, cordoned)))}>
              <div class="columns">
                <TextField
                  label="Topics"
                  placeholder="All"
                  hint="Names, separated by commas."
                  value={form.topics}
                  onChange={(text) => setForm({ ...form, topics: text })}
                />
                <TextField
                  label="Replication factor"
                  kind="integer"
                  placeholder="Unchanged"
                  value={form.factor}
                  onChange={(factor) => setForm({ ...form, factor })}
                />
              </div>
              <fieldset>
                <legend>Brokers to use</legend>
                {active.map((id) => (
                  <Checkbox
                    key={id}
                    label={`Broker ${id}`}
                    checked={!form.unused.has(id)}
                    onChange={() => toggleBroker(id)}
                  />
                ))}
                {cordoned.length > 0 && (
                  <span class="muted">Cordoned brokers get no replicas: {brokerList(cordoned)}</span>
                )}
                {fenced.length > 0 && (
                  <span class="muted">Replicas move off the fenced brokers: {brokerList(fenced)}</span>
                )}
              </fieldset>
              <Checkbox
                label="Even out replicas and leaders"
                checked={form.balance}
                onChange={(balance) => setForm({ ...form, balance })}
              />
              <div>
                <button aria-busy={action.busy}>Plan</button>
              </div>
            </form>
          );
        }}
      </Loaded>
      <ErrorNotice error={action.error} />
      <Warnings warnings={planned?.plan.warnings} />
      {planned && <PlanView planned={planned} onStarted={started} />}
    </Card>
  );
}
