// Running reassignments, and the form that plans new ones.
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { call } from "../../api/client";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { useAction } from "../../api/use_action";
import { usePoll } from "../../api/use_poll";
import { type Address, parseInteger } from "../../lib/address";
import { brokerList, bytes, counted, integer } from "../../lib/format";
import { Dialog, DialogButton, useDialog } from "../../parts/dialog";
import { TextField } from "../../parts/fields";
import { GuardedButton } from "../../parts/guarded";
import { Card, PartitionLink, Progress } from "../../parts/layout";
import { Empty, ErrorNotice, Loaded, Notice, Warnings } from "../../parts/states";
import { type Column, PagedTable, partitionKey } from "../../parts/table";
import { type Move, Planner } from "./planner";

type Running = Api["ReassignmentList"]["reassignments"][number];

function Steps({ running }: { running: Running }): VNode {
  const { adding, removing, isr, copied_bytes: copied, total_bytes: total } = running;
  const missing = adding.filter((id) => !isr.includes(id));
  return (
    <>
      <ol class="steps">
        <li class="done">Assign</li>
        <li class={missing.length ? undefined : "done"} aria-current={missing.length ? "step" : undefined}>
          Catch up{adding.length > 0 && ` on ${brokerList(adding)}`}
        </li>
        <li aria-current={missing.length ? undefined : "step"}>
          {removing.length ? `Remove from ${brokerList(removing)}` : "Complete"}
        </li>
      </ol>
      {copied !== null && total !== null && (
        <Progress done={copied} of={total} label={`${bytes(copied)} of ${bytes(total)}`} />
      )}
    </>
  );
}

function Cancel(props: { chosen: Running[]; onDone: (warnings: string[]) => void; onClose: () => void }): VNode {
  const partitions = props.chosen.map(({ topic, partition }) => ({ topic, partition }));
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const cancel = async (): Promise<void> =>
    props.onDone((await call<Api["Done"]>("POST", "/reassignments/cancel", { partitions })).warnings);
  return (
    <Dialog
      title={`Cancel ${counted(partitions.length, "reassignment")}`}
      verb="Cancel reassignment"
      confirm={topics.length === 1 ? topics[0] : "cancel all"}
      submit={cancel}
      onClose={props.onClose}
    >
      <p>
        Each partition returns to its former replicas, perhaps in another order. What was copied to the new ones is
        deleted.
      </p>
    </Dialog>
  );
}

function ChangeThrottle(props: { onDone: () => void; onClose: () => void }): VNode {
  const [rate, setRate] = useState("");
  const change = async (): Promise<void> => {
    await call("PUT", "/reassignments/throttle", { throttle: 1024 * (parseInteger(rate) ?? 0) });
    props.onDone();
  };
  return (
    <Dialog title="Throttle the running reassignments" verb="Save" submit={change} onClose={props.onClose}>
      <TextField
        label="Throttle in KiB/s"
        kind="integer"
        required
        hint="For each broker and direction."
        value={rate}
        onChange={setRate}
      />
    </Dialog>
  );
}

function throttleText({ throttle, reassignments }: Api["ReassignmentList"]): string {
  const count = reassignments.filter(({ throttled }) => throttled).length;
  if (reassignments.some(({ throttled }) => throttled === null)) return "";
  if (throttle === null) return count ? "" : "These moves are not throttled.";
  if (count === reassignments.length) return `Replication is throttled to ${bytes(throttle)}/s.`;
  return count
    ? `${integer(count)} of these moves: throttled to ${bytes(throttle)}/s.`
    : "These moves are not throttled.";
}

function Throttle({ list, onDone }: { list: Api["ReassignmentList"]; onDone: () => void }): VNode | null {
  const action = useAction();
  if (list.total > 0)
    return (
      <Notice tone="info">
        {throttleText(list)}{" "}
        <DialogButton needs="ALTER_CONFIGS" class="small" label="Change the throttle">
          {(close) => <ChangeThrottle onDone={onDone} onClose={close} />}
        </DialogButton>
      </Notice>
    );
  if (list.throttle === null) return null;
  const remove = async (): Promise<void> => {
    await call("DELETE", "/reassignments/throttle");
    onDone();
  };
  return (
    <>
      <Notice tone="warn">
        Brokers have a replication throttle of {bytes(list.throttle)}/s. It slows down the listed replicas when they
        recover.{" "}
        <GuardedButton needs="ALTER_CONFIGS" class="small" aria-busy={action.busy} onClick={() => action.run(remove)}>
          Remove the throttle
        </GuardedButton>
      </Notice>
      <ErrorNotice error={action.error} />
    </>
  );
}

/** A reassignment can end before the next refresh, so those that this page started stay listed. */
function Started({ moves }: { moves: Move[] }): VNode {
  return (
    <Card
      title="Your last request"
      aside={<span class="muted">A partition’s history shows its steps and the outcome</span>}
    >
      <PagedTable
        rows={moves}
        rowKey={partitionKey}
        columns={[
          { title: "Partition", cell: ({ topic, partition }) => <PartitionLink topic={topic} partition={partition} /> },
          { title: "Former replicas", cell: ({ current }) => brokerList(current) },
          { title: "Target", cell: ({ replicas }) => brokerList(replicas) },
        ]}
      />
    </Card>
  );
}

export function Reassignments({ address }: { address: Address }): VNode {
  const polled = usePoll<Api["ReassignmentList"]>("/reassignments", FAST_PACE_MS);
  const canceller = useDialog<Running[]>();
  const top = useRef<HTMLDivElement>(null);
  const [started, setStarted] = useState<Move[]>([]);
  const [warnings, setWarnings] = useState<string[]>([]);
  const changed = (newWarnings: string[]): void => {
    setWarnings(newWarnings);
    polled.refresh();
    // The button that made the change goes away. Its dialog has to close first.
    setTimeout(() => top.current?.focus());
  };
  const { total = 0, reassignments: listed = [] } = polled.data ?? {};
  const columns: Column<Running>[] = [
    { title: "Partition", cell: ({ topic, partition }) => <PartitionLink topic={topic} partition={partition} /> },
    { title: "Target", cell: ({ replicas, removing }) => brokerList(replicas.filter((id) => !removing.includes(id))) },
    { title: "ISR", cell: ({ isr }) => brokerList(isr) },
    { title: "Steps", cell: (running) => <Steps running={running} /> },
    {
      title: "Change",
      class: "number",
      cell: (running) => (
        <GuardedButton
          needs="ALTER"
          class="small"
          aria-label={`Cancel ${partitionKey(running)}`}
          onClick={() => canceller.open([running])}
        >
          Cancel
        </GuardedButton>
      ),
    },
  ];
  const cancelAll = listed.length > 1 && (
    <GuardedButton needs="ALTER" class="small danger" onClick={() => canceller.open(listed)}>
      {total > listed.length
        ? `Cancel these ${integer(listed.length)} of ${integer(total)}`
        : `Cancel all ${integer(total)}`}
    </GuardedButton>
  );
  return (
    <div class="stack" ref={top} tabIndex={-1}>
      <Warnings warnings={warnings} />
      <Card title="Running reassignments" aside={cancelAll}>
        <Loaded from={polled}>
          {(list) => (
            <>
              <Throttle list={list} onDone={() => changed([])} />
              {list.total ? (
                <PagedTable columns={columns} rows={listed} rowKey={partitionKey} />
              ) : (
                <Empty title="No reassignment is running" />
              )}
            </>
          )}
        </Loaded>
      </Card>
      {started.length > 0 && <Started moves={started} />}
      <Planner
        topics={address.query.get("topics") ?? ""}
        onStarted={(moves, newWarnings) => {
          setStarted(moves);
          changed(newWarnings);
        }}
      />
      {canceller.render((chosen, close) => (
        <Cancel chosen={chosen} onDone={changed} onClose={close} />
      ))}
    </div>
  );
}
