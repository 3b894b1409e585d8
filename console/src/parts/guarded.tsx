// Buttons that a user may lack the right for.
import type { ComponentChildren, VNode } from "preact";
import { useContext } from "preact/hooks";
import { ConsoleContext } from "../api/context";
import type { Operation } from "../lib/rights";

export interface Guard {
  /** Disables the button, and says why. */
  refusal?: string | null | undefined;
  /** The operation that it needs on the cluster. */
  needs?: Operation | undefined;
}

interface GuardedButtonProps extends Guard {
  class?: string | undefined;
  "aria-label"?: string;
  "aria-busy"?: boolean;
  disabled?: boolean;
  onClick: () => void;
  children: ComponentChildren;
}

/** With aria-disabled it can still have the focus, so that a screen reader reads the reason. */
export function GuardedButton({ refusal, needs, onClick, ...rest }: GuardedButtonProps): VNode {
  const { restriction, cluster } = useContext(ConsoleContext);
  const reason = refusal ?? (needs ? cluster.refusal(needs) : restriction);
  if (reason !== null) return <button type="button" {...rest} aria-disabled title={reason} />;
  return <button type="button" {...rest} onClick={onClick} />;
}
