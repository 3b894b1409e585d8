import type { VNode, ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { links, parseInteger } from "../../lib/address";
import { counted } from "../../lib/format";
import { Dialog, useDialog } from "../../parts/dialog";
import { TextField } from "../../parts/fields";
import { GuardedButton } from "../../parts/guarded";
import { Card } from "../../parts/layout";
import { Badge, Loaded, Notice, Warnings } from "../../parts/states";

type State = Api["Decommission"];
type Change = Api["DecommissionStep"]["step"];

const STAGES = [
  {
    title: "Move its replicas",
    text: "Other brokers copy them. Partitions keep their replication factor and stay available.",
  },
  { title: "Stop the broker", text: "Stop its process once it is empty. The controller then fences it." },
  { title: "Unregister it", text: "The cluster forgets the broker, and its id can be used again." },
];
const STAGE_OF = { move: 0, await_moves: 0, await_stop: 1, unregister: 2, finished: 3 };
const VERBS = { move: "Move replicas", unregister: "Unregister" };

interface Subject {
  id: string;
  path: string;
}

function Confirm(props: Subject & { step: Change; onDone: (warnings: string[]) => void; onClose: () => void }): VNode {
  const { id, step } = props;
  const [throttle, setThrottle] = useState("");
  const submit = async (): Promise<void> => {
    const kibibytes = parseInteger(throttle);
    const done = await call<Api["Done"]>("POST", props.path, { step, throttle: kibibytes && kibibytes * 1024 });
    props.onDone(done.warnings);
  };
  return (
    <Dialog
      title={`Decommission broker ${id}`}
      verb={VERBS[step]}
      confirm={`broker ${id}`}
      submit={submit}
      onClose={props.onClose}
    >
      <p>{step === "move" ? "All replicas move off this broker." : "The broker is removed from the cluster."}</p>
      {step === "move" && (
        <TextField
          label="Throttle in KiB/s"
          kind="integer"
          placeholder="Unchanged"
          hint="For each broker and direction. It stays until you remove it under Controller, Reassignments."
          value={throttle}
          onChange={setThrottle}
        />
      )}
    </Dialog>
  );
}

function NextStep({ state, open }: { state: State; open: (step: Change) => void }): VNode {
  const { step } = state;
  return (
    <div class="toolbar next-step">
      {(step === "move" || step === "unregister") && (
        <GuardedButton needs="ALTER" class="danger" onClick={() => open(step)}>
          {VERBS[step]}
        </GuardedButton>
      )}
      {step === "move" && <span>{counted(state.to_move, "replica")} to move</span>}
      {state.moving > 0 && <a href={links.reassignments()}>{counted(state.moving, "replica")} moving</a>}
      {state.stopped_destination !== null && (
        <Badge tone="warn">Waiting for broker {state.stopped_destination}, which is down</Badge>
      )}
      {step === "await_stop" && <Badge tone="info">The broker has no replicas</Badge>}
    </div>
  );
}

function Stages({ id, state, children }: { id: string; state: State; children: ComponentChildren }): VNode {
  const current = STAGE_OF[state.step];
  return (
    <>
      {state.step === "finished" && <Notice tone="good">This broker is not registered and has no replicas.</Notice>}
      {state.voter && (
        <Notice tone="warn">
          This node is also a voter. Run <code>moldau quorum remove {id}</code> before you stop it.
        </Notice>
      )}
      <ol class="timeline">
        {STAGES.map(({ title, text }, stage) => (
          <li
            key={title}
            class={stage < current ? "good" : stage === current ? "info" : "plain"}
            aria-current={stage === current ? "step" : undefined}
          >
            <header>
              <strong>{title}</strong>
              {stage < current && <Badge tone="good">Done</Badge>}
            </header>
            <p class="muted">{text}</p>
            {stage === current && children}
          </li>
        ))}
      </ol>
    </>
  );
}

export function Decommission(subject: Subject): VNode {
  const polled = usePoll<State>(subject.path);
  const dialog = useDialog<Change>();
  const [warnings, setWarnings] = useState<string[]>();
  const onDone = (found: string[]): void => {
    setWarnings(found);
    polled.refresh();
  };
  return (
    <Card title="Remove this broker from the cluster">
      <Warnings warnings={warnings} />
      {polled.error?.status === 400 ? (
        <Notice tone="warn">{polled.error.message}</Notice>
      ) : (
        <Loaded from={polled}>
          {(state) => (
            <Stages id={subject.id} state={state}>
              <NextStep state={state} open={dialog.open} />
            </Stages>
          )}
        </Loaded>
      )}
      {dialog.render((step, close) => (
        <Confirm {...subject} step={step} onDone={onDone} onClose={close} />
      ))}
    </Card>
  );
}
