import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { capitalized } from "../../lib/format";
import { Select, TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { Badge } from "../../parts/states";
import type { Column } from "../../parts/table";

type Acl = Api["Acl"];

const CONFIGS = ["DESCRIBE_CONFIGS", "ALTER_CONFIGS"];
/** The operations that brokers check, by the type of the resource. */
const OPERATIONS: Record<string, string[]> = {
  TOPIC: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", ...CONFIGS],
  GROUP: ["READ", "DELETE", "DESCRIBE", ...CONFIGS],
  CLUSTER: ["DESCRIBE", "CREATE", "ALTER", "CLUSTER_ACTION", "IDEMPOTENT_WRITE", ...CONFIGS],
  TRANSACTIONAL_ID: ["WRITE", "DESCRIBE", "TWO_PHASE_COMMIT"],
  DELEGATION_TOKEN: ["DESCRIBE"],
  USER: ["CREATE_TOKENS", "DESCRIBE_TOKENS"],
};

export function operationsOn(type: string): string[] {
  return OPERATIONS[type] ?? [];
}

/** DESCRIBE_CONFIGS is "DescribeConfigs", as in the manual. */
export function term(name: string): string {
  return name.toLowerCase().split("_").map(capitalized).join("");
}

export function termOptions(names: string[]): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, term(name)]));
}

export function principalOf(user: string): string {
  return user.startsWith("User:") ? user : `User:${user}`;
}

export type Resource = Pick<Acl, "resource_type" | "resource_name">;

export function blankResource(type = "TOPIC"): Resource {
  return { resource_type: type, resource_name: type === "CLUSTER" ? "kafka-cluster" : "" };
}

export function ResourceFields({ value, onChange }: { value: Resource; onChange: (value: Resource) => void }): VNode {
  return (
    <>
      <Select
        label="Resource"
        options={termOptions(Object.keys(OPERATIONS))}
        value={value.resource_type}
        onChange={(type) => onChange(blankResource(type))}
      />
      {value.resource_type !== "CLUSTER" && (
        <TextField
          label="Name"
          required
          value={value.resource_name}
          onChange={(name) => onChange({ ...value, resource_name: name })}
        />
      )}
    </>
  );
}

function resourceCell({ resource_type: type, resource_name: name, pattern_type: pattern }: Acl): VNode {
  return (
    <>
      <span class="muted">
        {term(type)}
        {pattern === "PREFIXED" && " prefix"}
      </span>{" "}
      {pattern === "LITERAL" && name === "*" ? <Badge>all</Badge> : <Name text={name} />}
    </>
  );
}

export const ACL_COLUMNS: Column<Acl>[] = [
  { title: "Principal", cell: ({ principal }) => <Name text={principal} /> },
  {
    title: "Permission",
    cell: ({ permission }) => <Badge tone={permission === "ALLOW" ? "good" : "bad"}>{term(permission)}</Badge>,
  },
  { title: "Operation", cell: ({ operation }) => term(operation) },
  { title: "Resource", cell: resourceCell },
  {
    title: "Host",
    class: "tight",
    cell: ({ host }) => (host === "*" ? <span class="muted">any</span> : <Name text={host} />),
  },
];

export function aclKey(acl: Acl): string {
  return JSON.stringify(acl);
}
