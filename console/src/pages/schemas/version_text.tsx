import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Api } from "../../api/types";
import { Json } from "../../parts/json";
import { Name } from "../../parts/layout";
import { type Column, PagedTable } from "../../parts/table";
import { shownText } from "./differences";
import { FORMAT_NAMES, SubjectLink } from "./parts";

const MAX_COLOURED = 100_000; // characters; each token is an element

const REFERENCE_COLUMNS: Column<Api["SubjectVersion"]["references"][number]>[] = [
  { title: "Reference", cell: ({ name }) => <Name text={name} /> },
  { title: "Subject", cell: ({ subject, version }) => <SubjectLink subject={subject} version={version} /> },
  { title: "Version", class: "number", cell: ({ version }) => version },
];

export function VersionText({ shown }: { shown: Api["SubjectVersion"] }): VNode {
  const { type, id, schema, references } = shown;
  const content = useMemo(() => {
    const text = shownText(schema);
    return type === "PROTOBUF" || text.length > MAX_COLOURED ? text : <Json text={text} />;
  }, [type, schema]);
  return (
    <>
      <p class="muted">
        {FORMAT_NAMES[type]}, schema id {id}
      </p>
      <pre class="schema-text" role="group" aria-label="Text" tabIndex={0}>
        {content}
      </pre>
      {references.length > 0 && (
        <PagedTable columns={REFERENCE_COLUMNS} rows={references} rowKey={({ name }) => name} />
      )}
    </>
  );
}
