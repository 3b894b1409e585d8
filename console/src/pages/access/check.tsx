import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call } from "../../api/client";
import type { Api } from "../../api/types";
import { useAction } from "../../api/use_action";
import type { Address } from "../../lib/address";
import { Select, submitted, TextField } from "../../parts/fields";
import { Card } from "../../parts/layout";
import { ErrorNotice } from "../../parts/states";
import { PagedTable } from "../../parts/table";
import {
  ACL_COLUMNS,
  aclKey,
  blankResource,
  operationsOn,
  principalOf,
  ResourceFields,
  term,
  termOptions,
} from "./acl_terms";

interface Checked {
  access: Api["Access"];
  decision: Api["Decision"];
}

function explanation({ access, decision }: Checked): string {
  const operation = term(access.operation);
  const isImplied = !decision.acls.some((acl) => [access.operation, "ALL"].includes(acl.operation));
  return {
    super_user: "The user is in super.users, so no ACL applies.",
    allow_acl: isImplied
      ? `An ACL allows an operation that implies ${operation}.`
      : `An ACL allows ${operation}, and none denies it.`,
    deny_acl: `An ACL denies ${operation}. That wins over any ACL that allows it.`,
    no_allow_acl: `The resource has ACLs, but none allows ${operation} to this user from this host.`,
    no_acls: `The resource has no ACLs, and allow.everyone.if.no.acl.found is ${String(decision.allowed)}.`,
  }[decision.reason];
}

function Decision(checked: Checked): VNode {
  const { allowed, acls, broker } = checked.decision;
  return (
    <>
      <section class={allowed ? "health good" : "health bad"} aria-label="Decision">
        <h2>{allowed ? "Allowed" : "Denied"}</h2>
        <p>{explanation(checked)}</p>
        <small>
          Decided by broker {broker}.{" "}
          {!checked.access.host && "Without an address, ACLs for particular hosts do not count."}
        </small>
      </section>
      {acls.length > 0 && (
        <Card title="Deciding ACLs">
          <PagedTable columns={ACL_COLUMNS} rows={acls} rowKey={aclKey} />
        </Card>
      )}
    </>
  );
}

export function Check({ address }: { address: Address }): VNode {
  const [user, setUser] = useState(address.query.get("user") ?? "");
  const [host, setHost] = useState("");
  const [resource, setResource] = useState(blankResource());
  const [wanted, setWanted] = useState("READ");
  const [checked, setChecked] = useState<Checked>();
  const action = useAction();
  const operations = operationsOn(resource.resource_type);
  const operation = operations.includes(wanted) ? wanted : (operations[0] ?? "");
  const access = { ...resource, principal: principalOf(user), host: host.trim(), operation };
  const check = (): void =>
    action.run(async () => {
      setChecked(undefined);
      setChecked({ access, decision: await call<Api["Decision"]>("POST", "/acls/check", access) });
    });
  // A decision must not stay beside another question.
  const isCurrent = checked && JSON.stringify(checked.access) === JSON.stringify(access);
  return (
    <>
      <Card title="May this user do that?">
        <form class="toolbar access-check" onSubmit={submitted(check)}>
          <TextField label="User" required value={user} onChange={setUser} />
          <Select label="Operation" options={termOptions(operations)} value={operation} onChange={setWanted} />
          <ResourceFields value={resource} onChange={setResource} />
          <TextField label="From IP address" placeholder="Optional" value={host} onChange={setHost} />
          <button class="primary" aria-busy={action.busy}>
            Check
          </button>
        </form>
        <ErrorNotice error={action.error} />
      </Card>
      <div class="stack" aria-live="polite">
        {isCurrent && <Decision {...checked} />}
      </div>
    </>
  );
}
