import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { type Address, href, queryText } from "../../lib/address";
import { Dialog, useDialog } from "../../parts/dialog";
import { TextField } from "../../parts/fields";
import { Name } from "../../parts/layout";
import { matching } from "../../parts/search";
import { Badge, Empty } from "../../parts/states";
import { type Column, PagedTable, pageOf } from "../../parts/table";
import { changeColumn, type EditorProps, ListCard, useList } from "./list";

type User = Api["UserList"]["users"][number];

function userPath(name: string): string {
  return `/user${queryText({ name })}`;
}

/** Creates a user if `user` is null. */
function SetPassword({ user, change, onClose }: EditorProps & { user: User | null }): VNode {
  const [name, setName] = useState(user?.name ?? "");
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const submit = async (): Promise<void> => {
    if (password !== repeated) throw new Error("The two passwords differ.");
    const iterations = user && Math.max(...user.credentials.map((credential) => credential.iterations));
    await change("PUT", userPath(name) + (user ? "" : "&new=true"), { password, iterations });
  };
  const secret = { kind: "password", autocomplete: "new-password", required: true } as const;
  return (
    <Dialog
      title={user ? "Change password" : "Create user"}
      verb={user ? "Save" : "Create"}
      submit={submit}
      onClose={onClose}
    >
      {user ? (
        <p>
          The connections and console sessions of <Name text={name} /> end at once.
        </p>
      ) : (
        <TextField label="Name" required value={name} onChange={setName} />
      )}
      <TextField label="Password" {...secret} value={password} onChange={setPassword} />
      <TextField label="Repeat password" {...secret} value={repeated} onChange={setRepeated} />
    </Dialog>
  );
}

const COLUMNS: Column<User>[] = [
  { title: "Name", cell: ({ name }) => <Name text={name} /> },
  {
    title: "Mechanisms",
    cell: ({ credentials }) => (
      <span class="badges">
        {credentials.map(({ mechanism }) => (
          <Badge key={mechanism}>{mechanism}</Badge>
        ))}
      </span>
    ),
  },
  {
    title: "Rights",
    class: "links tight",
    cell: ({ name }) => (
      <>
        <a href={href(["access", "acls"], { principal: `User:${name}` })}>ACLs</a>
        <a href={href(["access", "check"], { user: name })}>Check</a>
      </>
    ),
  },
];

export function Users({ address }: { address: Address }): VNode {
  const list = useList<Api["UserList"]>("/users");
  const editor = useDialog<User | null>();
  const remover = useDialog<User>();
  const columns = [...COLUMNS, changeColumn<User>("ALTER", { Password: editor.open, Delete: remover.open })];
  return (
    <>
      <ListCard
        needs="ALTER"
        list={list}
        address={address}
        searchLabel="Search users"
        createLabel="Create user"
        onCreate={() => editor.open(null)}
      >
        {({ users }) => {
          const rows = matching(users, address, ({ name }) => [name]);
          if (!rows.length)
            return (
              <Empty title="No users found">
                Only SCRAM users are listed, not those with a certificate or another mechanism.
              </Empty>
            );
          return <PagedTable columns={columns} rows={rows} rowKey={({ name }) => name} page={pageOf(address)} />;
        }}
      </ListCard>
      {editor.render((user, close) => (
        <SetPassword user={user} change={list.change} onClose={close} />
      ))}
      {remover.render(({ name }, close) => (
        <Dialog
          title="Delete user"
          verb="Delete"
          confirm={name}
          submit={() => list.change("DELETE", userPath(name))}
          onClose={close}
        >
          <p>
            The user can no longer log in, and its connections and console sessions end at once. Its ACLs, quotas and
            tokens stay.
          </p>
        </Dialog>
      ))}
    </>
  );
}
