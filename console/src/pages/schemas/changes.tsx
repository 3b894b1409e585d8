// What has changed between two versions of a subject.
import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { type Address, parseInteger } from "../../lib/address";
import { counted, integer } from "../../lib/format";
import { changeQuery } from "../../lib/use_address";
import { Select } from "../../parts/fields";
import { Empty, Loaded } from "../../parts/states";
import { differences, type Line, shownText } from "./differences";
import { useVersion } from "./use_version";

const LINES_AT_ONCE = 1000;
const SIGNS = { equal: "", removed: "−", added: "+", gap: "⋯" };
const TONES = { equal: undefined, removed: "bad", added: "good", gap: "plain" };

type Version = Api["SubjectVersion"];

function LineRow({ line: { kind, text, before, after } }: { line: Line }): VNode {
  return (
    <tr class={TONES[kind]}>
      <td class="minor">{before}</td>
      <td class="minor">{after}</td>
      <td>{SIGNS[kind]}</td>
      <td>{kind === "added" ? <ins>{text}</ins> : kind === "removed" ? <del>{text}</del> : text}</td>
    </tr>
  );
}

function Differences({ title, before, after }: { title: string; before: string; after: string }): VNode {
  const lines = useMemo(() => differences(shownText(before), shownText(after)), [before, after]);
  const [limit, setLimit] = useState(LINES_AT_ONCE);
  if (!lines) return <Empty title="These versions differ too much to compare them here" />;
  const count = (kind: Line["kind"]): number => lines.filter((line) => line.kind === kind).length;
  if (!lines.length) return <p class="muted">{title}: no line differs.</p>;
  return (
    <>
      <p class="muted">
        {title}: {counted(count("added"), "line")} added, {integer(count("removed"))} removed.
      </p>
      <div class="schema-text differences" role="group" aria-label={title} tabIndex={0}>
        <table>
          <tbody>
            {lines.slice(0, limit).map((line, i) => (
              <LineRow key={i} line={line} />
            ))}
          </tbody>
        </table>
      </div>
      {lines.length > LINES_AT_ONCE && (
        <div class="pager">
          <span class="muted">
            {integer(Math.min(limit, lines.length))} of {integer(lines.length)} lines
          </span>
          <button aria-disabled={limit >= lines.length} onClick={() => setLimit(limit + LINES_AT_ONCE)}>
            Show more
          </button>
        </div>
      )}
    </>
  );
}

function referenceLines({ references }: Version): string {
  return references.map(({ name, subject, version }) => `${name}: ${subject}, version ${version}\n`).join("");
}

export function Changes(props: { after: Version; versions: Api["Subject"]["versions"]; address: Address }): VNode {
  const { after } = props;
  const others = props.versions.filter(({ version }) => version !== after.version);
  const previous = others.filter(({ version }) => version < after.version).at(-1);
  const against = parseInteger(props.address.query.get("against")) ?? previous?.version;
  const compared = useVersion(after.subject, against);
  if (!others.length) return <Empty title="The subject has no other version" />;
  const options = Object.fromEntries(
    others.map(({ version, deleted }) => [version, `Version ${version}${deleted ? " (deleted)" : ""}`]),
  );
  return (
    <>
      <div class="toolbar">
        <Select
          label="Compare with"
          value={String(against ?? "")}
          options={previous ? options : { ...options, "": "No version" }}
          onChange={(version) => changeQuery({ against: version || undefined })}
        />
      </div>
      {against === undefined ? (
        <Empty title="This is the first version" />
      ) : (
        <Loaded from={compared}>
          {(before) => (
            <>
              <Differences title="Text" before={before.schema} after={after.schema} />
              {before.references.length + after.references.length > 0 && (
                <Differences title="References" before={referenceLines(before)} after={referenceLines(after)} />
              )}
            </>
          )}
        </Loaded>
      )}
    </>
  );
}
