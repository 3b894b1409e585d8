import { type ComponentChildren, Fragment, type VNode } from "preact";
import { useContext, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { NeedsConsent, withConsent } from "../api/client";
import { ConsoleContext } from "../api/context";
import { useAction } from "../api/use_action";
import { visible } from "../lib/format";
import { Checkbox, submitted, TextField } from "./fields";
import { type Guard, GuardedButton } from "./guarded";
import { ErrorNotice, Notice } from "./states";

interface DialogProps {
  title: string;
  /** The label of the button that submits. */
  verb: string;
  /** Makes the action destructive: the user has to type this name. */
  confirm?: string | undefined;
  /** Why the user may not submit it. */
  refusal?: string | null;
  /** The dialog closes when this succeeds, unless it returns false. */
  submit: () => Promise<unknown>;
  /** Enter in a field does not submit. */
  ignoresEnter?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

function ignoreEnter(event: KeyboardEvent): void {
  if (event.key === "Enter" && event.target instanceof HTMLInputElement) event.preventDefault();
}

/** A modal form that changes the cluster. It is open while it is rendered. */
export function Dialog({ title, verb, confirm, refusal, submit, ignoresEnter, onClose, children }: DialogProps): VNode {
  const { restriction } = useContext(ConsoleContext);
  const reason = refusal ?? restriction;
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const [agreedTo, setAgreedTo] = useState<NeedsConsent>();
  const action = useAction();
  const titleId = useId();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  // A name confirms only what was shown when it was typed. A button that this disables would lose the focus.
  useLayoutEffect(() => {
    setTyped("");
    if (confirm !== undefined && document.activeElement?.closest("footer"))
      dialog.current?.querySelector<HTMLElement>(".confirm input")?.focus();
  }, [confirm]);
  const phrase = confirm === undefined ? undefined : visible(confirm).replace(/[\t\n]/g, " ") || "confirm";

  const question = action.error instanceof NeedsConsent ? action.error : undefined;
  const allowed = reason === null && (phrase === undefined || typed === phrase);
  const run = (): void => {
    if (!allowed) return;
    action.run(async () => {
      if ((await withConsent(agreedTo === question ? question : undefined, submit)) !== false) dialog.current?.close();
    });
  };
  // Closing during a change would hide its result.
  const stayWhileBusy = (event: Event): void => {
    if (action.busy) event.preventDefault();
  };
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={onClose} onCancel={stayWhileBusy}>
      <form onSubmit={submitted(run)} onKeyDown={ignoresEnter ? ignoreEnter : undefined}>
        <h2 id={titleId}>{title}</h2>
        {reason !== null && <Notice tone="warn">{reason}</Notice>}
        {children}
        {phrase !== undefined && (
          <div class="confirm">
            <TextField label={`Type “${phrase}” to confirm`} value={typed} onChange={setTyped} />
          </div>
        )}
        <ErrorNotice error={action.error} />
        {question && (
          <Checkbox
            label="Do it anyway"
            checked={agreedTo === question}
            onChange={(agrees) => setAgreedTo(agrees ? question : undefined)}
          />
        )}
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

interface Opener<Subject> {
  open: (subject: Subject) => void;
  /** Renders the dialog while it is open. */
  render: (dialog: (subject: Subject, close: () => void) => VNode) => VNode | null;
}

export function useDialog<Subject>(): Opener<Subject> {
  const [opened, setOpened] = useState<{ subject: Subject }>();
  // The browser reports a close later, so the next dialog may be open by then.
  const close = (): void => setOpened((present) => (present === opened ? undefined : present));
  return {
    open: (subject) => setOpened({ subject }),
    render: (dialog) => (opened ? <Fragment key={opened}>{dialog(opened.subject, close)}</Fragment> : null),
  };
}

interface DialogButtonProps extends Guard {
  label: string;
  class?: string;
  children: (close: () => void) => VNode;
}

/** A button that opens a dialog. */
export function DialogButton(props: DialogButtonProps): VNode {
  const { open, render } = useDialog<null>();
  return (
    <>
      <GuardedButton refusal={props.refusal} needs={props.needs} class={props.class} onClick={() => open(null)}>
        {props.label}
      </GuardedButton>
      {render((_, close) => props.children(close))}
    </>
  );
}
