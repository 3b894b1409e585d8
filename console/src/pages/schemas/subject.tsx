import type { VNode } from "preact";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { type Address, href, links, parseInteger, queryText } from "../../lib/address";
import { integer, UNKNOWN } from "../../lib/format";
import { Card, Facts, PageHeader, Tabs } from "../../parts/layout";
import { Badge, Loaded } from "../../parts/states";
import { type Column, PagedTable } from "../../parts/table";
import { Changes } from "./changes";
import { useVersion } from "./use_version";
import { VersionText } from "./version_text";

type Version = Api["Subject"]["versions"][number];

function Versions(props: {
  versions: Version[];
  shown: number | undefined;
  linkTo: (version: number) => string;
}): VNode {
  const columns: Column<Version>[] = [
    {
      title: "Version",
      cell: ({ version, deleted }) => (
        <>
          <a href={props.linkTo(version)} aria-current={version === props.shown ? "true" : undefined}>
            Version {version}
          </a>{" "}
          {deleted && <Badge tone="warn">Deleted</Badge>}
        </>
      ),
    },
    { title: "Schema id", class: "number", cell: ({ id }) => id },
  ];
  return (
    <Card title="Versions">
      <PagedTable
        class="versions"
        columns={columns}
        rows={[...props.versions].reverse()}
        rowKey={({ version }) => version}
      />
    </Card>
  );
}

function Subject({ details, address }: { details: Api["Subject"]; address: Address }): VNode {
  const { subject, versions } = details;
  const live = versions.filter(({ deleted }) => !deleted);
  const asked = parseInteger(address.query.get("version"));
  const version = asked ?? (live.at(-1) ?? versions.at(-1))?.version;
  const tab = address.query.get("tab") === "changes" ? "changes" : undefined;
  const shown = useVersion(subject, version);
  const isDeleted = versions.some((one) => one.version === version && one.deleted);
  return (
    <>
      <Facts
        facts={[
          ["Compatibility", details.compatibility],
          ["Mode", details.mode],
          ["Latest version", live.at(-1)?.version ?? UNKNOWN],
          ["Deleted versions", integer(versions.length - live.length)],
        ]}
      />
      <div class="columns subject">
        <Card title={`Version ${version ?? UNKNOWN}`} aside={isDeleted && <Badge tone="warn">Deleted</Badge>}>
          <Tabs
            tabs={[
              { label: "Schema", href: links.subject(subject, { version: asked }), current: tab === undefined },
              {
                label: "Changes",
                href: links.subject(subject, { version: asked, tab: "changes" }),
                current: tab === "changes",
              },
            ]}
          />
          <Loaded from={shown}>
            {(data) =>
              tab ? <Changes after={data} versions={versions} address={address} /> : <VersionText shown={data} />
            }
          </Loaded>
        </Card>
        <Versions
          versions={versions}
          shown={version}
          linkTo={(other) => links.subject(subject, { version: other, tab })}
        />
      </div>
    </>
  );
}

export function SubjectPage({ subject, address }: { subject: string; address: Address }): VNode {
  const details = usePoll<Api["Subject"]>(`/schema${queryText({ subject })}`);
  return (
    <>
      <PageHeader title={subject} parent={{ label: "Schemas", href: href(["schemas"]) }} />
      <Loaded from={details}>{(data) => <Subject details={data} address={address} />}</Loaded>
    </>
  );
}
