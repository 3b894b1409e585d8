import { type ComponentChildren, Fragment, type VNode } from "preact";
import { useContext, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ConsoleContext } from "../api/context";
import { useAction } from "../api/use_action";
import { visible } from "../lib/format";
import { submitted, TextField } from "./fields";
import { ErrorNotice, Notice } from "./states";

interface DialogProps {
  title: string;
  /** The label of the button that submits. */
  verb: string;
  /** Makes the action destructive: the user has to type this name. */
  confirm?: string | undefined;
  /** The dialog closes when this succeeds, unless it returns false. */
  submit: () => Promise<unknown>;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal form that changes the cluster. It is open while it is rendered. */
export function Dialog({ title, verb, confirm, submit, onClose, children }: DialogProps): VNode {
  const { restriction } = useContext(ConsoleContext);
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const action = useAction();
  const titleId = useId();
  useLayoutEffect(() => dialog.current?.showModal(), []);

  const allowed = restriction === null && (confirm === undefined || typed === confirm || typed === visible(confirm));
  const run = (): void => {
    if (!allowed) return;
    action.run(async () => {
      if ((await submit()) !== false) dialog.current?.close();
    });
  };
  // Closing during a change would hide its result.
  const stayWhileBusy = (event: Event): void => {
    if (action.busy) event.preventDefault();
  };
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={onClose} onCancel={stayWhileBusy}>
      <form onSubmit={submitted(run)}>
        <h2 id={titleId}>{title}</h2>
        {restriction !== null && <Notice tone="warn">{restriction}</Notice>}
        {children}
        {confirm !== undefined && (
          <TextField label={`Type “${visible(confirm)}” to confirm`} value={typed} onChange={setTyped} />
        )}
        <ErrorNotice error={action.error} />
        <footer>
          <button type="button" disabled={action.busy} onClick={() => dialog.current?.close()}>
            Close
          </button>
          <button
            class={confirm === undefined ? "primary" : "primary danger"}
            disabled={!allowed}
            aria-busy={action.busy}
          >
            {verb}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

interface DialogButtonProps {
  label: string;
  class?: string;
  children: (close: () => void) => VNode;
}

/** A button that opens a dialog. */
export function DialogButton(props: DialogButtonProps): VNode {
  // The browser reports a close later, so the button may have opened the next dialog by then.
  const [opened, setOpened] = useState(0);
  const [closed, setClosed] = useState(0);
  return (
    <>
      <button type="button" class={props.class} onClick={() => setOpened(opened + 1)}>
        {props.label}
      </button>
      {opened > closed && <Fragment key={opened}>{props.children(() => setClosed(opened))}</Fragment>}
    </>
  );
}
