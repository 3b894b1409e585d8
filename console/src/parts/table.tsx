import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { type Address, parseInteger } from "../lib/address";
import { integer } from "../lib/format";
import { changeQuery } from "../lib/use_address";

export const PAGE_SIZE = 50;

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  class?: string;
  sorting?: { order: "ascending" | "descending" | undefined; toggle: () => void };
  /** Lets a PagedTable sort by this column, with the largest first and the unknown last. */
  rank?: (row: Row) => number | null;
}

interface TableProps<Row> {
  columns: Column<Row>[];
  rows: Row[];
  rowKey: (row: Row) => string | number;
  class?: string;
}

export function Table<Row>({ columns, rows, rowKey, class: name }: TableProps<Row>): VNode {
  return (
    <div class="scroller">
      <table class={name}>
        <thead>
          <tr>
            {columns.map(({ title, class: style, sorting }) => (
              <th key={title} scope="col" class={style} aria-sort={sorting?.order}>
                {sorting ? <button onClick={sorting.toggle}>{title}</button> : title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={rowKey(row)}>
              {columns.map((column) => (
                <td key={column.title} class={column.class}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface PagerProps {
  from: number;
  total: number;
  move: (from: number) => void;
}

export function Pager({ from, total, move }: PagerProps): VNode | null {
  if (from === 0 && total <= PAGE_SIZE) return null;
  const last = lastPage(total);
  // aria-disabled keeps the focus on a button that has reached its end.
  const step = (label: string, to: number): VNode => (
    <button type="button" aria-disabled={to === from} onClick={() => move(to)}>
      {label}
    </button>
  );
  return (
    <nav class="pager" aria-label="Pages">
      <span class="muted">
        {from < total && `${integer(from + 1)}–${integer(Math.min(from + PAGE_SIZE, total))} of ${integer(total)}`}
      </span>
      {step("First", 0)}
      {step("Previous", Math.max(0, Math.min(from - PAGE_SIZE, last)))}
      {step("Next", Math.min(from + PAGE_SIZE, Math.max(from, last)))}
      {step("Last", last)}
    </nav>
  );
}

function lastPage(total: number): number {
  return Math.max(0, Math.ceil(total / PAGE_SIZE) - 1) * PAGE_SIZE;
}

/** The position of a page's main table, which is part of the address. */
export function pageOf(address: Address): Omit<PagerProps, "total"> {
  return {
    from: Math.max(0, parseInteger(address.query.get("from")) ?? 0),
    move: (from) => changeQuery({ from: from || undefined }),
  };
}

/** Shows all rows, a page at a time. */
export function PagedTable<Row>(props: TableProps<Row> & { page?: Omit<PagerProps, "total"> }): VNode {
  const [ownFrom, ownMove] = useState(0);
  const [sorted, setSorted] = useState<string>();
  const { page = { from: ownFrom, move: ownMove } } = props;
  const rank = props.columns.find(({ title }) => title === sorted)?.rank;
  const rows = rank ? [...props.rows].sort((a, b) => (rank(b) ?? -1) - (rank(a) ?? -1)) : props.rows;
  const columns = props.columns.map((column): Column<Row> => {
    const isSorted = column.title === sorted;
    const toggle = (): void => {
      setSorted(isSorted ? undefined : column.title);
      page.move(0);
    };
    return column.rank ? { ...column, sorting: { order: isSorted ? "descending" : undefined, toggle } } : column;
  });
  const from = page.from < rows.length ? page.from : lastPage(rows.length);
  return (
    <>
      <Table {...props} columns={columns} rows={rows.slice(from, from + PAGE_SIZE)} />
      <Pager from={from} total={rows.length} move={page.move} />
    </>
  );
}

export function partitionKey(row: { topic: string; partition: number }): string {
  return `${row.topic}-${row.partition}`;
}
