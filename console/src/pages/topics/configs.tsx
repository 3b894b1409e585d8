// A topic's configuration, with the source of each value.
import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call, topicPath } from "../../api/client";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, parseInteger } from "../../lib/address";
import { bytes, duration } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { Dialog, useDialog } from "../../parts/dialog";
import { Checkbox, Search, TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { Badge, Empty, Loaded } from "../../parts/states";
import { type Column, Table } from "../../parts/table";

type Config = Api["ConfigList"]["configs"][number];

const INTERVAL_MS = 10_000;
const TOPIC_SOURCE = "DYNAMIC_TOPIC_CONFIG";
const SOURCES: Record<string, string> = {
  [TOPIC_SOURCE]: "This topic",
  DYNAMIC_BROKER_CONFIG: "Broker setting",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "Cluster default",
  STATIC_BROKER_CONFIG: "Broker’s file",
  DEFAULT_CONFIG: "Default",
};
/** A change of these can delete records. */
const DESTRUCTIVE = /retention|cleanup\.policy|compaction|unclean/;

function sourceLabel(source: string): string {
  return SOURCES[source] ?? source;
}

function inUnits({ name, value }: Config): string | undefined {
  const number = parseInteger(value);
  if (number === undefined || number < 1000) return undefined;
  return name.endsWith(".ms") ? duration(number) : name.endsWith(".bytes") ? bytes(number) : undefined;
}

function Value({ value }: { value: string | null }): VNode {
  return <code>{value === null ? <span class="muted">null</span> : <Name text={value} />}</code>;
}

function EditConfig(props: { topic: string; config: Config; onDone: () => void; onClose: () => void }): VNode {
  const { topic, config } = props;
  const [value, setValue] = useState(config.value ?? "");
  const [inherit, setInherit] = useState(false);
  const save = async (): Promise<void> => {
    await call("PATCH", topicPath(topic, "/configs"), { configs: { [config.name]: inherit ? null : value } });
    props.onDone();
  };
  const confirm = DESTRUCTIVE.test(config.name) ? topic : undefined;
  return (
    <Dialog title={config.name} verb="Save" confirm={confirm} submit={save} onClose={props.onClose}>
      {config.documentation && <p>{config.documentation}</p>}
      {!inherit && <TextField label="Value" value={value} onChange={setValue} />}
      {config.source === TOPIC_SOURCE && (
        <Checkbox label="Remove this topic’s own value" checked={inherit} onChange={setInherit} />
      )}
      {config.synonyms.length > 0 && (
        <Table
          rows={config.synonyms}
          rowKey={({ name, source }) => `${name} ${source}`}
          columns={[
            { title: "Source, by precedence", cell: ({ source }) => sourceLabel(source) },
            { title: "Key", cell: ({ name }) => <Name text={name} /> },
            { title: "Value", cell: (synonym) => <Value value={synonym.value} /> },
          ]}
        />
      )}
      {confirm !== undefined && <p>A change of this key can delete records.</p>}
    </Dialog>
  );
}

export function Configs({ topic, address }: { topic: string; address: Address }): VNode {
  const polled = usePoll<Api["ConfigList"]>(topicPath(topic, "/configs"), INTERVAL_MS);
  const editor = useDialog<Config>();
  const search = address.query.get("search") ?? "";
  const isOwn = (config: Config): boolean => config.source === TOPIC_SOURCE;
  const columns: Column<Config>[] = [
    { title: "Key", cell: ({ name }) => <Name text={name} /> },
    {
      title: "Value",
      cell: (config) => (
        <>
          {config.sensitive ? <span class="muted">hidden</span> : <Value value={config.value} />}{" "}
          <span class="muted units">{inUnits(config)}</span>
        </>
      ),
    },
    {
      title: "Source",
      cell: (config) => <Badge tone={isOwn(config) ? "info" : "plain"}>{sourceLabel(config.source)}</Badge>,
    },
    {
      title: "Change",
      class: "number",
      cell: (config) =>
        !config.read_only && (
          <button class="small" aria-label={`Edit ${config.name}`} onClick={() => editor.open(config)}>
            Edit
          </button>
        ),
    },
  ];
  return (
    <section class="card">
      <div class="toolbar">
        <Search label="Search keys" value={search} onChange={(text) => changeQuery({ search: text || undefined })} />
      </div>
      <Loaded from={polled}>
        {({ configs }) => {
          const rows = configs.filter(({ name }) => name.includes(search.trim().toLowerCase()));
          rows.sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
          if (!rows.length) return <Empty title="No key matches the search" />;
          return <Table columns={columns} rows={rows} rowKey={({ name }) => name} />;
        }}
      </Loaded>
      {editor.render((config, close) => (
        <EditConfig topic={topic} config={config} onDone={polled.refresh} onClose={close} />
      ))}
    </section>
  );
}
