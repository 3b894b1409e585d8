import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { type Address, links, parseInteger } from "../../lib/address";
import { counted, integer, time } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { DialogButton } from "../../parts/dialog";
import { Checkbox, Select, submitted, TextField } from "../../parts/fields";
import { Empty, ErrorNotice, Failure, Loading, Notice, Warnings } from "../../parts/states";
import { MAX_KEPT } from "./kept";
import { ProduceRecord } from "./produce";
import { type Query, queryOf, STARTS } from "./query";
import { RecordTable } from "./record_table";
import { useRecords } from "./use_records";

const COUNTS = { 50: "50", 200: "200", 500: "500" };

function draftOf(query: Query): Record<"start" | "offset" | "time" | "partition" | "limit" | "filter", string> {
  return {
    start: query.start,
    offset: String(query.offset ?? 0),
    time: time(query.time ?? Date.now() - 3_600_000)
      .slice(0, 19)
      .replace(" ", "T"),
    partition: String(query.partition ?? ""),
    limit: String(query.limit ?? ""),
    filter: query.filter ?? "",
  };
}

function QueryForm({ query, onRead }: { query: Query; onRead: () => void }): VNode {
  // The draft follows the address without a new form, which would lose the focus.
  const version = JSON.stringify(query);
  const fresh = { ...draftOf(query), committed: query.read_committed ?? false, version };
  const [kept, setKept] = useState(fresh);
  const draft = kept.version === version ? kept : fresh;
  if (draft !== kept) setKept(draft);
  const set =
    <Key extends keyof typeof draft>(key: Key) =>
    (value: (typeof draft)[Key]) =>
      setKept({ ...draft, [key]: value });
  const read = (): void => {
    changeQuery({
      start: draft.start === "newest" ? undefined : draft.start,
      offset: draft.start === "offset" ? parseInteger(draft.offset) : undefined,
      time: draft.start === "time" ? new Date(draft.time).getTime() : undefined,
      partition: parseInteger(draft.partition),
      limit: parseInteger(draft.limit),
      filter: draft.filter || undefined,
      read_committed: draft.committed || undefined,
    });
    onRead();
  };
  return (
    <form class="toolbar record-query" onSubmit={submitted(read)}>
      <Select label="Start at" options={STARTS} value={draft.start} onChange={set("start")} />
      {draft.start === "offset" && (
        <TextField label="Offset" kind="integer" required value={draft.offset} onChange={set("offset")} />
      )}
      {draft.start === "time" && (
        <TextField label="Local time" kind="datetime-local" required value={draft.time} onChange={set("time")} />
      )}
      <TextField
        label="Partition"
        kind="integer"
        placeholder="All"
        value={draft.partition}
        onChange={set("partition")}
      />
      <Select label="Count" options={COUNTS} value={draft.limit || "50"} onChange={set("limit")} />
      <TextField
        label="Filter"
        placeholder="Text in the key, value or headers"
        value={draft.filter}
        onChange={set("filter")}
      />
      <Checkbox label="Committed only" checked={draft.committed} onChange={set("committed")} />
      <button class="primary">Read</button>
    </form>
  );
}

function NoRecords({ query, follow, incomplete }: { query: Query; follow: boolean; incomplete: boolean }): VNode {
  if (incomplete) return <Empty title="No records could be read" />;
  if (follow) return <Empty title="Waiting for records" />;
  if (!query.filter) return <Empty title="No records here">The Partitions tab has the range of offsets.</Empty>;
  return (
    <Empty title="No record matches so far">
      {query.start === "newest" &&
        "Only the newest records were searched. Start at the oldest or at a time to search more."}
    </Empty>
  );
}

function Results({ topic, query, follow }: { topic: string; query: Query; follow: boolean }): VNode {
  const { records, scanned, page, warnings, skipped, busy, error, more } = useRecords(topic, query, follow);
  if (!page) return error ? <Failure error={error} retry={more} /> : <Loading />;
  const newestFirst = query.start === "newest" || follow;
  const summary = [
    counted(records.length, "record") + (records.length === MAX_KEPT ? " (the page keeps no more)" : ""),
    newestFirst && "newest first",
    query.filter && `${integer(scanned)} searched`,
    page.remaining > 0 && `${counted(page.remaining, "offset")} to the end`,
  ];
  return (
    <>
      <ErrorNotice error={error} />
      <Warnings warnings={warnings} />
      {skipped && (
        <Notice tone="info">Some records were skipped, because they arrived faster than this page reads them.</Notice>
      )}
      <p class="muted">{records.length > 0 || query.filter ? summary.filter(Boolean).join(" · ") : null}</p>
      {records.length ? (
        <RecordTable records={newestFirst ? [...records].reverse() : records} />
      ) : (
        <NoRecords query={query} follow={follow} incomplete={page.warnings.length > 0} />
      )}
      <div class="actions">
        {!follow && (
          <button aria-busy={busy} onClick={more}>
            {page.remaining > 0 ? "Read more" : "Check for new records"}
          </button>
        )}
      </div>
    </>
  );
}

export function Records({ topic, address }: { topic: string; address: Address }): VNode {
  const query = queryOf(address.query);
  const follow = address.query.has("follow");
  const [round, setRound] = useState(0);
  const [produced, setProduced] = useState<Api["Position"]>();
  const reread = (): void => setRound((last) => last + 1);
  const onProduced = (position: Api["Position"]): void => {
    setProduced(position);
    if (!follow) reread();
  };
  return (
    <section class="card">
      <div class="record-tools">
        <QueryForm query={query} onRead={reread} />
        <div class="actions">
          <button aria-pressed={follow} onClick={() => changeQuery({ follow: !follow || undefined })}>
            Follow
          </button>
          <DialogButton label="Produce">
            {(close) => <ProduceRecord topic={topic} onDone={onProduced} onClose={close} />}
          </DialogButton>
        </div>
      </div>
      {produced && (
        <Notice tone="good">
          Produced to{" "}
          <a href={links.records(topic, { start: "offset", ...produced })}>
            partition {produced.partition} at offset {produced.offset}
          </a>
          .
        </Notice>
      )}
      <Results key={JSON.stringify([query, round])} topic={topic} query={query} follow={follow} />
    </section>
  );
}
