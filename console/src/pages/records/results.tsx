import type { VNode } from "preact";
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { useAction } from "../../api/use_action";
import { counted, integer } from "../../lib/format";
import { Empty, ErrorNotice, Failure, Loading, Notice, Warnings } from "../../parts/states";
import { AddColumn } from "./columns";
import { allMatches, download } from "./download";
import { MAX_KEPT, type RecordsState } from "./kept";
import { isFiltered, type Query } from "./query";
import { RecordTable } from "./record_table";
import { type Direction, useRecords } from "./use_records";

function NoRecords({ query, follow, state }: { query: Query; follow: boolean; state: RecordsState }): VNode {
  const isOpenTransaction = (warning: string): boolean => warning.startsWith("A transaction is open");
  if (state.page && !state.page.warnings.every(isOpenTransaction) && !state.scanned)
    return <Empty title="No records could be read" />;
  if (follow) return <Empty title="Waiting for records" />;
  if (state.warnings.some(isOpenTransaction) && !isFiltered(query))
    return (
      <Empty title="No committed records here">
        An open transaction hides all later records of its partition. Turn off “Committed only” to see them.
      </Empty>
    );
  if (!isFiltered(query)) return <Empty title="No records here">The Partitions tab has the range of offsets.</Empty>;
  if (!state.older.length && !state.remaining) return <Empty title="No record matches" />;
  return <Empty title="No record matches so far">Read on to search more of the topic.</Empty>;
}

function summaryOf({ records, scanned, remaining }: RecordsState, query: Query, newestFirst: boolean): string {
  if (!records.length && !isFiltered(query)) return "";
  const parts = [
    counted(records.length, "record") + (records.length === MAX_KEPT ? " (the page keeps no more)" : ""),
    newestFirst && "newest first",
    isFiltered(query) && `${integer(scanned)} searched`,
    remaining > 0 && `${counted(remaining, "offset")} to the end`,
  ];
  return parts.filter(Boolean).join(" · ");
}

interface ResultsProps {
  topic: string;
  query: Query;
  follow: boolean;
  columns: string[];
}

export function Results({ topic, query, follow, columns }: ResultsProps): VNode {
  const state = useRecords(topic, query, follow);
  const { records, page, busy, error, more } = state;
  const saving = useAction();
  const [selection, setSelection] = useState(new Set<Api["Record"]>());
  const select = useCallback(
    (some: Api["Record"][], selected: boolean) =>
      setSelection(
        (last) => new Set(selected ? [...last, ...some] : [...last].filter((record) => !some.includes(record))),
      ),
    [],
  );
  const [saved, setSaved] = useState(0);
  const [leaving] = useState(() => new AbortController());
  useEffect(() => () => leaving.abort(), [leaving]);
  const top = useRef<HTMLDivElement>(null);
  if (!page) return error ? <Failure error={error} retry={() => more("newer")} /> : <Loading />;

  const newestFirst = query.start === "newest" || follow;
  const chosen = [...selection].sort((a, b) => a.timestamp - b.timestamp || a.offset - b.offset);
  const origin = { topic, topicId: page.topic_id, query };
  const save = (some: Parameters<typeof download>[1]): void =>
    saving.run(() => download(origin, some, setSaved).finally(() => setSaved(0)));
  // A full page is replaced, so the view goes back to where the new records begin.
  const readOn = (direction: Direction): void => {
    more(direction);
    if (records.length === MAX_KEPT && newestFirst === (direction === "older")) top.current?.scrollIntoView();
  };
  const older = !follow && state.older.length > 0 && (
    <button aria-busy={busy} onClick={() => readOn("older")}>
      Read older
    </button>
  );
  const newer = !follow && (
    <button aria-busy={busy} onClick={() => readOn("newer")}>
      {state.remaining > 0 ? "Read newer" : "Check for new records"}
    </button>
  );
  return (
    <>
      <ErrorNotice error={error ?? saving.error} />
      <Warnings warnings={state.warnings} />
      {state.skipped && (
        <Notice tone="info">Some records were skipped, because they arrived faster than this page reads them.</Notice>
      )}
      <div class="pager" ref={top}>
        <span class="muted">{summaryOf(state, query, newestFirst)}</span>
        <AddColumn records={records} columns={columns} />
        {newestFirst ? newer : older}
        {records.length > 0 && (
          <button title="As JSON Lines" aria-busy={saving.busy} onClick={() => save(chosen.length ? chosen : records)}>
            {chosen.length ? `Download ${chosen.length} selected` : "Download"}
          </button>
        )}
        {!follow && (state.remaining > 0 || state.older.length > 0 || records.length === MAX_KEPT) && (
          <button
            title="Every record that matches, as JSON Lines"
            aria-busy={saving.busy}
            onClick={() => save(allMatches(origin, leaving.signal))}
          >
            {saved ? `${integer(saved)} so far` : "Save all matches"}
          </button>
        )}
      </div>
      {records.length ? (
        <RecordTable
          records={newestFirst ? [...records].reverse() : records}
          columns={columns}
          selection={selection}
          select={select}
        />
      ) : (
        <NoRecords query={query} follow={follow} state={state} />
      )}
      <div class="actions">{newestFirst ? older : newer}</div>
    </>
  );
}
