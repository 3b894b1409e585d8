// Folds the controller's operations of one kind and topic into one.
import type { Api } from "../../api/types";

type Operation = Api["Operation"];

export interface Folded extends Operation {
  key: string;
  partitions: number[];
  steps: string[];
}

function longest(one: number | null, other: number | null): number | null {
  return one === null || other === null ? null : Math.max(one, other);
}

function union(some: string[], others: string[]): string[] {
  return [...new Set([...some, ...others])];
}

function merged(one: Folded, other: Folded): Folded {
  const [a, b] = [one.progress, other.progress];
  return {
    ...one,
    partitions: [...one.partitions, ...other.partitions],
    steps: union(one.steps, other.steps),
    waits_for: union(one.waits_for, other.waits_for),
    running_ms: longest(one.running_ms, other.running_ms),
    eta_ms: longest(one.eta_ms, other.eta_ms),
    ...(a &&
      b && {
        progress: { unit: a.unit, done: a.done + b.done, of: a.of === null || b.of === null ? null : a.of + b.of },
      }),
  };
}

export function fold(operations: Operation[]): Folded[] {
  const rows = new Map<string, Folded>();
  for (const [index, operation] of operations.entries()) {
    const { topic, partition, reason, step } = operation;
    const key = JSON.stringify([operation.operation, topic ?? index]);
    const row = { ...operation, key, partitions: partition === undefined ? [] : [partition], steps: [reason ?? step] };
    const earlier = rows.get(key);
    rows.set(key, earlier ? merged(earlier, row) : row);
  }
  return [...rows.values()];
}
