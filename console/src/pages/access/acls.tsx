import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { type Address, href, queryText } from "../../lib/address";
import { Dialog, useDialog } from "../../parts/dialog";
import { Checkbox, Select, TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { Empty } from "../../parts/states";
import { PAGE_SIZE, pageOf, Pager, Table } from "../../parts/table";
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
import { changeColumn, type EditorProps, ListCard, useList } from "./list";

function AddAcls({ change, onClose }: EditorProps): VNode {
  const [user, setUser] = useState("");
  const [host, setHost] = useState("*");
  const [permission, setPermission] = useState("ALLOW");
  const [resource, setResource] = useState(blankResource());
  const [pattern, setPattern] = useState("LITERAL");
  const [chosen, setChosen] = useState<Record<string, boolean>>({});
  const operations = ["ALL", ...operationsOn(resource.resource_type)];
  const hasPattern = resource.resource_type !== "CLUSTER";
  const submit = async (): Promise<void> => {
    const common = {
      ...resource,
      principal: principalOf(user),
      host,
      permission,
      pattern_type: hasPattern ? pattern : "LITERAL",
    };
    const acls = operations.filter((operation) => chosen[operation]).map((operation) => ({ ...common, operation }));
    if (!acls.length) throw new Error("Choose at least one operation.");
    await change("POST", "/acls", { acls });
  };
  return (
    <Dialog title="Add ACLs" verb="Add" submit={submit} onClose={onClose}>
      <div class="columns">
        <TextField label="User" required value={user} onChange={setUser} />
        <TextField label="Host or CIDR block" required value={host} onChange={setHost} />
        <Select
          label="Permission"
          options={termOptions(["ALLOW", "DENY"])}
          value={permission}
          onChange={setPermission}
        />
      </div>
      <div class="columns">
        <ResourceFields value={resource} onChange={setResource} />
        {hasPattern && (
          <Select
            label="Pattern"
            options={termOptions(["LITERAL", "PREFIXED"])}
            value={pattern}
            onChange={setPattern}
          />
        )}
      </div>
      <small>As a user, a host or a literal name, * stands for all.</small>
      <fieldset class="operations">
        <legend>Operations</legend>
        {operations.map((name) => (
          <Checkbox
            key={name}
            label={term(name)}
            checked={chosen[name] ?? false}
            onChange={(checked) => setChosen({ ...chosen, [name]: checked })}
          />
        ))}
      </fieldset>
    </Dialog>
  );
}

export function Acls({ address }: { address: Address }): VNode {
  const page = pageOf(address);
  const search = address.query.get("search")?.trim();
  const principal = address.query.get("principal") ?? undefined;
  const list = useList<Api["AclList"]>(`/acls${queryText({ search, principal, from: page.from, limit: PAGE_SIZE })}`);
  const creator = useDialog<null>();
  const remover = useDialog<Api["Acl"]>();
  const columns = [...ACL_COLUMNS, changeColumn("ALTER", { Delete: remover.open })];
  return (
    <>
      <ListCard
        needs="ALTER"
        list={list}
        address={address}
        searchLabel="Search principals and resources"
        createLabel="Add ACLs"
        onCreate={() => creator.open(null)}
      >
        {({ acls, total }) => (
          <>
            {acls.length ? <Table columns={columns} rows={acls} rowKey={aclKey} /> : <Empty title="No ACLs found" />}
            <Pager {...page} total={total} />
            {principal !== undefined && (
              <p>
                Only the ACLs of <Name text={principal} />. <a href={href(["access", "acls"])}>Show all</a>
              </p>
            )}
            {(principal ?? search) && (
              <small>ACLs for * or for a prefix may apply too. “Check access” finds them.</small>
            )}
          </>
        )}
      </ListCard>
      {creator.render((_, close) => (
        <AddAcls change={list.change} onClose={close} />
      ))}
      {remover.render((acl, close) => (
        <Dialog
          title="Delete ACL"
          verb="Delete"
          submit={() => list.change("POST", "/acls/delete", { acls: [acl] })}
          onClose={close}
        >
          <Table columns={ACL_COLUMNS} rows={[acl]} rowKey={aclKey} />
          <p>This applies at once, also to clients that are connected.</p>
        </Dialog>
      ))}
    </>
  );
}
