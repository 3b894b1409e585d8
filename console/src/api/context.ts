import { createContext } from "preact";
import { type Rights, rightsOf } from "../lib/rights";

interface ConsoleState {
  /** Why records and changes are not available to this browser. */
  restriction: string | null;
  /** The time between two refreshes of data whose cost grows with the number of partitions. */
  paceMs: number;
  cluster: Rights;
}

export const FAST_PACE_MS = 2000;

export function paceFor(partitions: number): number {
  return Math.min(10_000, Math.max(FAST_PACE_MS, 2 * partitions));
}

export const ConsoleContext = createContext<ConsoleState>({
  restriction: null,
  paceMs: FAST_PACE_MS,
  cluster: rightsOf("the cluster", undefined, null),
});
