import type { VNode } from "preact";
import { useContext } from "preact/hooks";
import { ConsoleContext } from "../api/context";
import { links } from "../lib/address";

/** Leads to the planner, with `topic` filled in. */
export function ReassignButton({ topic }: { topic?: string }): VNode {
  const { cluster } = useContext(ConsoleContext);
  const label = topic === undefined ? "Reassign partitions" : "Reassign";
  return cluster.denies("DESCRIBE") ? (
    <button aria-disabled title="You need Alter on the cluster.">
      {label}
    </button>
  ) : (
    <a class="button" href={links.reassignments({ topics: topic })}>
      {label}
    </a>
  );
}
