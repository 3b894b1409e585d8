import type { VNode } from "preact";
import { type Address, href } from "../../lib/address";
import { PageHeader, Tabs } from "../../parts/layout";
import { Acls } from "./acls";
import { Check } from "./check";
import { Quotas } from "./quotas";
import { Users } from "./users";

const USERS = { label: "Users", path: "users", View: Users };
const SECTIONS = [
  USERS,
  { label: "ACLs", path: "acls", View: Acls },
  { label: "Check access", path: "check", View: Check },
  { label: "Quotas", path: "quotas", View: Quotas },
];

export function AccessPage({ address }: { address: Address }): VNode {
  const shown = SECTIONS.find(({ path }) => path === address.path[1]) ?? USERS;
  return (
    <>
      <PageHeader title="Access" />
      <Tabs
        tabs={SECTIONS.map(({ label, path }) => ({
          label,
          href: href(["access", path]),
          current: path === shown.path,
        }))}
      />
      <shown.View address={address} />
    </>
  );
}
