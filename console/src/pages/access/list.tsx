import type { VNode, ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { type Polled, usePoll } from "../../api/use_poll";
import type { Address } from "../../lib/address";
import type { Operation } from "../../lib/rights";
import { GuardedButton } from "../../parts/guarded";
import { AddressSearch } from "../../parts/search";
import { Loaded, Warnings } from "../../parts/states";
import type { Column } from "../../parts/table";

const INTERVAL_MS = 10_000;

/** Sends a change, shows its warnings and reloads the list. */
export type Change = (...request: Parameters<typeof call>) => Promise<void>;

export interface EditorProps {
  change: Change;
  onClose: () => void;
}

interface List<T> {
  polled: Polled<T>;
  warnings: string[];
  change: Change;
}

export function useList<T>(path: string): List<T> {
  const polled = usePoll<T>(path, INTERVAL_MS);
  const [warnings, setWarnings] = useState<string[]>([]);
  const change: Change = async (...request) => {
    setWarnings((await call<Api["Done"]>(...request)).warnings);
    polled.refresh();
  };
  return { polled, warnings, change };
}

interface ListCardProps<T> {
  list: List<T>;
  address: Address;
  searchLabel: string;
  createLabel: string;
  needs: Operation;
  onCreate: () => void;
  children: (data: T) => ComponentChildren;
}

export function ListCard<T extends object>({ list, ...props }: ListCardProps<T>): VNode {
  const isRefused = list.polled.error?.isTemporary === false;
  return (
    <section class="card">
      {!isRefused && (
        <div class="toolbar">
          <AddressSearch label={props.searchLabel} address={props.address} />
          <div class="actions">
            <GuardedButton needs={props.needs} class="primary" disabled={!list.polled.data} onClick={props.onCreate}>
              {props.createLabel}
            </GuardedButton>
          </div>
        </div>
      )}
      <Warnings warnings={list.warnings} />
      <Loaded from={list.polled}>{props.children}</Loaded>
    </section>
  );
}

/** A column with a button for each action. */
export function changeColumn<Row>(needs: Operation, actions: Record<string, (row: Row) => void>): Column<Row> {
  const cell = (row: Row): VNode[] =>
    Object.entries(actions).map(([label, act]) => (
      <GuardedButton needs={needs} key={label} class="small" onClick={() => act(row)}>
        {label}
      </GuardedButton>
    ));
  return { title: "Change", class: "number tight row-buttons", cell };
}
