// The configuration of a topic, a broker or the cluster, with the source of each value.
import type { VNode } from "preact";
import { useContext, useState } from "preact/hooks";
import { call } from "../api/client";
import { ConsoleContext } from "../api/context";
import type { Api } from "../api/types";
import { usePoll } from "../api/use_poll";
import { type Address, links, parseInteger } from "../lib/address";
import { bytes, duration } from "../lib/format";
import type { Rights } from "../lib/rights";
import { changeQuery } from "../lib/use_address";
import { Dialog, useDialog } from "./dialog";
import { Checkbox, Search, TextField } from "./fields";
import { GuardedButton } from "./guarded";
import { Name } from "./layout";
import { Badge, Empty, Loaded, Warnings } from "./states";
import { type Column, PagedTable, Table } from "./table";

type Config = Api["ConfigList"]["configs"][number];

interface Owner {
  kind: "topic" | "broker" | "cluster";
  name: string;
  /** Of its configuration in the API. */
  path: string;
  /** Default: those on the cluster. */
  rights?: Rights;
}

const INTERVAL_MS = 10_000;
const OWN_SOURCES = {
  topic: "DYNAMIC_TOPIC_CONFIG",
  broker: "DYNAMIC_BROKER_CONFIG",
  cluster: "DYNAMIC_DEFAULT_BROKER_CONFIG",
};
/** By precedence. */
const SOURCES: Record<string, string> = {
  DYNAMIC_TOPIC_CONFIG: "This topic",
  DYNAMIC_BROKER_CONFIG: "Broker setting",
  DYNAMIC_DEFAULT_BROKER_CONFIG: "Cluster default",
  STATIC_BROKER_CONFIG: "Broker’s file",
  DEFAULT_CONFIG: "Default",
};
const READ_ONLY_REASONS = {
  restart: "Needs a restart",
  broker: "Set per broker",
  listener: "Set per listener",
  unsupported: "Not supported",
  feature: "Needs a feature upgrade",
};
/** A change of these can delete records. */
const DESTRUCTIVE = /retention|cleanup\.(policy|paused)|compaction|unclean/;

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

function ReadOnly({ config: { name, read_only_reason: reason } }: { config: Config }): VNode {
  if (reason === "cluster") return <a href={links.defaults({ search: name })}>Set for the cluster</a>;
  return <span class="muted">{reason && READ_ONLY_REASONS[reason]}</span>;
}

function EditConfig(props: {
  owner: Owner;
  config: Config;
  onDone: (warnings: string[]) => void;
  onClose: () => void;
}): VNode {
  const { owner, config } = props;
  const [value, setValue] = useState(config.value ?? "");
  const [inherit, setInherit] = useState(config.read_only);
  const save = async (): Promise<void> => {
    const done = await call<Api["Done"]>("PATCH", owner.path, { configs: { [config.name]: inherit ? null : value } });
    props.onDone(done.warnings);
  };
  const confirm = DESTRUCTIVE.test(config.name) ? owner.name : undefined;
  return (
    <Dialog
      title={config.name}
      verb={config.read_only ? "Remove" : "Save"}
      confirm={confirm}
      submit={save}
      onClose={props.onClose}
    >
      {config.documentation && <p>{config.documentation}</p>}
      {!inherit && (
        <TextField label="Value" kind={config.sensitive ? "password" : "text"} value={value} onChange={setValue} />
      )}
      {config.removable && !config.read_only && (
        <Checkbox label={`Remove this ${owner.kind}’s own value`} checked={inherit} onChange={setInherit} />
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

export function Configs({ owner, address }: { owner: Owner; address: Address }): VNode {
  const polled = usePoll<Api["ConfigList"]>(owner.path, INTERVAL_MS);
  const { cluster } = useContext(ConsoleContext);
  const refusal = (owner.rights ?? cluster).refusal("ALTER_CONFIGS");
  const editor = useDialog<Config>();
  const search = address.query.get("search") ?? "";
  const isOwn = (config: Config): boolean => config.source === OWN_SOURCES[owner.kind];
  const [warnings, setWarnings] = useState<string[]>([]);
  const onDone = (ofChange: string[]): void => {
    setWarnings(ofChange);
    polled.refresh();
  };
  const rank = (config: Config): number => Object.keys(SOURCES).indexOf(config.source);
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
      class: "minor",
      cell: (config) => (
        <Badge tone={isOwn(config) ? "info" : "plain"}>
          {owner.kind === "cluster" && !isOwn(config) ? "Not set" : sourceLabel(config.source)}
        </Badge>
      ),
    },
    {
      title: "Change",
      class: "number",
      cell: (config) => {
        // Apache Kafka may have stored a value that Moldau would refuse.
        const isLeftOver = config.removable && config.read_only_reason !== undefined;
        if (config.read_only && !isLeftOver) return <ReadOnly config={config} />;
        const verb = config.read_only ? "Remove" : "Edit";
        return (
          <GuardedButton
            refusal={refusal}
            class="small"
            aria-label={`${verb} ${config.name}`}
            onClick={() => editor.open(config)}
          >
            {verb}
          </GuardedButton>
        );
      },
    },
  ];
  return (
    <section class="card">
      <div class="toolbar">
        <Search label="Search keys" value={search} onChange={(text) => changeQuery({ search: text || undefined })} />
      </div>
      <Warnings warnings={warnings} />
      <Loaded from={polled}>
        {({ configs }) => {
          const rows = configs.filter(({ name }) => name.includes(search.trim().toLowerCase()));
          rows.sort((a, b) => rank(a) - rank(b));
          if (!rows.length) return <Empty title="No key matches the search" />;
          return <PagedTable key={search} columns={columns} rows={rows} rowKey={({ name }) => name} />;
        }}
      </Loaded>
      {editor.render((config, close) => (
        <EditConfig owner={owner} config={config} onDone={onDone} onClose={close} />
      ))}
    </section>
  );
}
