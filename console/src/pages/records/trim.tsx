// Deletes a topic's oldest records in two steps. The second deletes exactly what the first has shown.
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { parseInteger } from "../../lib/address";
import { counted, integer } from "../../lib/format";
import { Dialog } from "../../parts/dialog";
import { Select, TextField } from "../../parts/fields";
import { Notice } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";

type Plan = Api["TrimPreview"];

const POINTS = { time: "A time", offset: "An offset", end: "The end: all records" };

const COLUMNS: Column<Plan["offsets"][number]>[] = [
  { title: "Partition", cell: ({ partition }) => partition },
  { title: "Start offset", class: "number", cell: ({ start_offset }) => integer(start_offset) },
  { title: "New start", class: "number", cell: ({ offset }) => <strong>{integer(offset)}</strong> },
  { title: "End offset", class: "number", cell: ({ end_offset }) => integer(end_offset) },
];

function Preview({ plan: { offsets } }: { plan: Plan }): VNode {
  const total = offsets.reduce((sum, { start_offset, offset }) => sum + offset - start_offset, 0);
  return (
    <>
      <PagedTable columns={COLUMNS} rows={offsets} rowKey={({ partition }) => partition} />
      <Notice tone="warn">
        This deletes up to {counted(total, "record")} in {counted(offsets.length, "partition")}, and cannot be undone.
      </Notice>
    </>
  );
}

interface TrimProps {
  topic: string;
  partition: number | undefined;
  onDone: () => void;
  onClose: () => void;
}

export function TrimRecords({ topic, onDone, onClose, ...initial }: TrimProps): VNode {
  const [form, setForm] = useState({
    before: "time",
    partition: String(initial.partition ?? ""),
    offset: "",
    time: "",
  });
  // A preview belongs to the form that it was made from, which may have changed while it loaded.
  const [previewed, setPreviewed] = useState<{ form: typeof form; plan: Plan }>();
  const plan = previewed?.form === form ? previewed.plan : undefined;
  const set = (key: keyof typeof form) => (value: string) => setForm({ ...form, [key]: value });

  const preview = async (): Promise<false> => {
    const value = { time: new Date(form.time).getTime(), offset: parseInteger(form.offset) }[form.before];
    const body = { before: form.before, value, partition: parseInteger(form.partition) };
    const computed = await call<Plan>("POST", topicPath(topic, "/records/trim/preview"), body);
    if (!computed.offsets.length) throw new Error("There are no records before that point.");
    setPreviewed({ form, plan: computed });
    return false;
  };
  const trim = async (): Promise<void> => {
    const offsets = plan?.offsets.map(({ partition, offset }) => ({ partition, offset }));
    await call("POST", topicPath(topic, "/records/trim"), { topic_id: plan?.topic_id, offsets });
    onDone();
  };
  return (
    <Dialog
      title="Trim records"
      verb={plan ? "Delete records" : "Preview"}
      confirm={plan && topic}
      submit={plan ? trim : preview}
      onClose={onClose}
    >
      <p>Deletes all records before a point, whatever the page’s filter and selection are.</p>
      <div class="columns">
        <Select label="Delete before" options={POINTS} value={form.before} onChange={set("before")} />
        <TextField
          label="Partition"
          kind="integer"
          placeholder="All"
          value={form.partition}
          onChange={set("partition")}
        />
      </div>
      {form.before === "time" && (
        <TextField label="Local time" kind="datetime-local" required value={form.time} onChange={set("time")} />
      )}
      {form.before === "offset" && (
        <TextField label="First offset to keep" kind="integer" required value={form.offset} onChange={set("offset")} />
      )}
      {plan && <Preview plan={plan} />}
    </Dialog>
  );
}
