// The frame around every page.
import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call, setToken } from "./api/client";
import { ConsoleContext, paceFor } from "./api/context";
import type { Api } from "./api/types";
import { HealthProvider } from "./api/use_health";
import { usePoll } from "./api/use_poll";
import { useRights } from "./api/use_rights";
import { type Address, href, parseAddress } from "./lib/address";
import type { Rights } from "./lib/rights";
import { replaceAddress, useAddress } from "./lib/use_address";
import { AccessPage } from "./pages/access/access";
import { BrokerPage } from "./pages/brokers/broker";
import { BrokersPage } from "./pages/brokers/brokers";
import { DefaultsPage } from "./pages/brokers/defaults";
import { ControllerPage } from "./pages/controller/controller";
import { GroupPage } from "./pages/groups/group";
import { GroupsPage } from "./pages/groups/groups";
import { TransactionsPage } from "./pages/groups/transactions";
import { OutageBanner } from "./pages/overview/health";
import { OverviewPage } from "./pages/overview/overview";
import { SubjectPage } from "./pages/schemas/subject";
import { SubjectsPage } from "./pages/schemas/subjects";
import { TopicPage } from "./pages/topics/topic";
import { TopicsPage } from "./pages/topics/topics";
import { Name, PageHeader } from "./parts/layout";
import { Empty, Loading } from "./parts/states";
import { ThemeSelect } from "./parts/theme";

const SECTIONS = [
  { label: "Overview", paths: [""] },
  { label: "Topics", paths: ["topics"] },
  { label: "Schemas", paths: ["schemas", "schema"] },
  { label: "Groups", paths: ["groups", "group"] },
  { label: "Transactions", paths: ["transactions"] },
  { label: "Brokers", paths: ["brokers"] },
  { label: "Cluster defaults", paths: ["defaults"] },
  { label: "Controller", paths: ["controller"] },
  { label: "Access", paths: ["access"] },
];
const SIZE_INTERVAL_MS = 60_000;

function Page({ address }: { address: Address }): VNode {
  const [section, name] = address.path;
  const group = address.query.get("id");
  const subject = address.query.get("subject");
  if (section === undefined) return <OverviewPage />;
  if (section === "topics" && name !== undefined) return <TopicPage key={name} topic={name} address={address} />;
  if (section === "topics") return <TopicsPage address={address} />;
  if (section === "schemas") return <SubjectsPage address={address} />;
  if (section === "schema" && subject !== null)
    return <SubjectPage key={subject} subject={subject} address={address} />;
  if (section === "groups") return <GroupsPage address={address} />;
  if (section === "group" && group !== null) return <GroupPage key={group} id={group} />;
  if (section === "transactions") return <TransactionsPage />;
  if (section === "brokers" && name !== undefined) return <BrokerPage key={name} id={name} address={address} />;
  if (section === "brokers") return <BrokersPage />;
  if (section === "defaults") return <DefaultsPage address={address} />;
  if (section === "access") return <AccessPage address={address} />;
  if (section === "controller") return <ControllerPage address={address} />;
  return (
    <>
      <PageHeader title="Not found" />
      <Empty title="No page has this address">
        <a href={href([])}>Go to the overview</a>
      </Empty>
    </>
  );
}

/** The overview would show only refusals to a user without rights on the cluster. False until the first page is chosen. */
function useLanding(cluster: Rights): boolean {
  const [landed, setLanded] = useState(false);
  useEffect(() => {
    if (landed || !cluster.settled) return;
    if (cluster.denies("DESCRIBE") && !parseAddress(location.hash).path.length) replaceAddress(href(["topics"]));
    setLanded(true);
  }, [landed, cluster]);
  return landed;
}

export function Shell({ session, onLogOut }: { session: Api["Session"]; onLogOut: () => void }): VNode {
  const address = useAddress();
  const main = useRef<HTMLElement>(null);
  const partitions = usePoll<Api["Cluster"]>("/cluster", SIZE_INTERVAL_MS).data?.partitions ?? 0;
  const paceMs = paceFor(partitions);
  const { restriction } = session;
  const cluster = useRights("/cluster/permissions", "the cluster", restriction);
  const state = useMemo(() => ({ restriction, paceMs, cluster }), [restriction, paceMs, cluster]);
  const isOverview = !address.path.length;
  const waits = !useLanding(cluster) && session.user !== null && isOverview;

  // After a link to another page, the keyboard and screen readers go on at its start. Tabs of one page keep the focus.
  const place = address.path.slice(0, ["topics", "brokers"].includes(address.path[0] ?? "") ? 2 : 1);
  const page = [...place, address.query.get("subject")].join("/");
  const shownPage = useRef(page);
  useLayoutEffect(() => {
    if (shownPage.current === page) return;
    shownPage.current = page;
    main.current?.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }, [page]);

  const logOut = (): void => {
    call("DELETE", "/session").catch(() => undefined);
    setToken(null);
    onLogOut();
  };
  return (
    <ConsoleContext.Provider value={state}>
      <div class="shell">
        <button class="skip" onClick={() => main.current?.focus()}>
          Skip to the content
        </button>
        <aside>
          <a class="brand" href={href([])}>
            <img src="console/icon.svg" alt="" /> Moldau
          </a>
          <nav aria-label="Main">
            {SECTIONS.map(({ label, paths }) => (
              <a
                key={label}
                href={href(paths.slice(0, 1))}
                aria-current={paths.includes(address.path[0] ?? "") ? "page" : undefined}
              >
                {label}
              </a>
            ))}
          </nav>
          <footer>
            {session.user !== null && (
              <div class="user">
                <Name text={session.user} />
                <button onClick={logOut}>Log out</button>
              </div>
            )}
            {session.restriction !== null && (
              <details class="read-only">
                <summary>Read-only</summary>
                <small>{session.restriction}</small>
              </details>
            )}
            <ThemeSelect />
            <small>
              Node {session.node_id} · version {session.version}
            </small>
          </footer>
        </aside>
        <main ref={main} tabIndex={-1}>
          <HealthProvider insists={isOverview && !waits}>
            {!isOverview && <OutageBanner />}
            {waits ? <Loading /> : <Page address={address} />}
          </HealthProvider>
        </main>
      </div>
    </ConsoleContext.Provider>
  );
}
